// Kafka's authorization tests assign principals with a Java plugin. This assigns the same ones by
// configuration.

package suite;

import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;

final class Principals {
  private static final String BUILDER = "principal.builder.class";

  static void replaceBuilder(Node node, Properties settings) throws Exception {
    String name = settings.getProperty(BUILDER, "");
    if (name.matches(".*(AuthorizerIntegrationTest|CommandAuthorizationTest)\\$.*")) {
      var builder = (KafkaPrincipalBuilder) Class.forName(name).getConstructor().newInstance();
      assignByListener(node, settings, builder);
      settings.remove(BUILDER);
    } else if (name.matches(".*\\.Ssl(EndToEndAuthorization|AdminIntegration)Test\\$.*")) {
      settings.put(
          "ssl.principal.mapping.rules",
          "RULE:^O=A server,.*$/server/,RULE:^.*,CN=super-user$/server/,"
              + "RULE:^.*,CN=client$/client/,DEFAULT");
      settings.remove(BUILDER);
    }
  }

  /** A super user's listener stays anonymous. Any other one requires SASL, behind a proxy. */
  private static void assignByListener(
      Node node, Properties settings, KafkaPrincipalBuilder builder) throws IOException {
    settings.merge("super.users", "User:ANONYMOUS", (a, b) -> a + ";" + b);
    settings.putIfAbsent("advertised.listeners", settings.get("listeners"));
    var superUsers = List.of(settings.getProperty("super.users").split(";"));
    for (String listener : node.ports.keySet()) {
      var principal =
          builder.build(
              new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), listener));
      if (superUsers.contains(principal.toString())) continue;
      if (!principal.getPrincipalType().equals("User")
          || listener.equals(settings.get("inter.broker.listener.name"))) {
        throw new NotApplicable("a Java plugin in " + BUILDER);
      }
      int port = node.ports.get(listener);
      var proxy = new SaslProxy(port, principal.getName());
      node.proxies.add(proxy);
      settings.compute(
          "listeners", (key, value) -> value.toString().replace(":" + port, ":" + proxy.nodePort));
      settings.compute(
          "listener.security.protocol.map",
          (key, value) ->
              value.toString().replace(listener + ":PLAINTEXT", listener + ":SASL_PLAINTEXT"));
      String prefix = "listener.name." + listener.toLowerCase(Locale.ROOT);
      settings.put(prefix + ".sasl.enabled.mechanisms", "PLAIN");
      settings.put(prefix + ".plain.sasl.jaas.config", proxy.jaasConfig());
    }
  }
}
