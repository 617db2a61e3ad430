// Stands in for a server's Authorizer. It reads ACLs from the node's metadata, and changes them
// with requests to the controller.

package suite;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.lang.reflect.Method;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Authorizer;

record AuthorizerFacade(Node node) implements Part {
  static Optional<?> pluginOf(Node node) {
    return Optional.ofNullable(node.config.getString("authorizer.class.name"))
        .filter(name -> !name.isEmpty())
        .map(name -> new AuthorizerFacade(node).as(Plugin.class));
  }

  @Override
  @SuppressWarnings("unchecked")
  public Object resultOf(Method method, Object[] args) throws Exception {
    return switch (method.getName()) {
      case "get" -> as(Authorizer.class);
      case "acls" ->
          node.metadata.image().acls().acls().values().stream()
              .map(acl -> acl.toBinding())
              .filter(((AclBindingFilter) args[0])::matches)
              .toList();
      case "createAcls" -> {
        var acls = (List<AclBinding>) args[1];
        awaitApplied(node.admin().createAcls(acls).all());
        yield Collections.nCopies(acls.size(), completedFuture(AclCreateResult.SUCCESS));
      }
      case "deleteAcls" -> {
        var filters = (List<AclBindingFilter>) args[1];
        awaitApplied(node.admin().deleteAcls(filters).all());
        yield Collections.nCopies(filters.size(), completedFuture(new AclDeleteResult(List.of())));
      }
      default -> throw Part.unsupported(method);
    };
  }

  /** Returns when all nodes have applied the change. */
  private void awaitApplied(Future<?> response) throws Exception {
    response.get();
    long offset = node.metadata.log().endOffset() - 1;
    for (Node other : Node.all()) {
      while (other.isRunning() && other.metadata.image().offset() < offset) Thread.sleep(20);
    }
  }
}
