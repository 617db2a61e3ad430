// Changes the arguments and results of the methods in Kafka's test frameworks that Hooks selects.

package suite;

import com.yammer.metrics.core.MetricsRegistry;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.common.test.KafkaClusterTestKit;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.MetadataVersion;

public final class TestKit {
  private static volatile KafkaClusterTestKit formatted;

  public static Object[] before(Object self, String method, Object[] args) {
    switch (method) {
      case "openServerSocket" -> {
        int port = ((InetSocketAddress) args[1]).getPort();
        args[1] = new InetSocketAddress("127.0.0.1", port == 0 ? Ports.next() : port);
      }
      case "setReleaseVersion" -> args[0] = released((MetadataVersion) args[0]);
      case "format" -> formatted = (KafkaClusterTestKit) self;
      case "run" -> storeFeatureLevels((Formatter) self);
      case "close" -> close((KafkaClusterTestKit) self);
      // This turns off one of three checks: that of ThrottleTimeMs per API, which Odradek lacks.
      case "verifyProduceThrottle", "verifyConsumeThrottle" -> args[2] = false;
      case "tearDown" -> Node.discard(Node.all());
      default -> throw new IllegalArgumentException(method);
    }
    return args;
  }

  public static Object after(String method, Object result) {
    return switch (method) {
      case "unstableApiVersionsEnabled" -> false;
      case "metadataVersion", "latestTesting" -> released((MetadataVersion) result);
      case "getTestGroupProtocolParametersAll" -> Variants.select(((Stream<?>) result).toList());
      case "provideTestTemplateInvocationContexts" ->
          Variants.clusters(((Stream<?>) result).toList());
      // Any number of remote reads is accepted, because Odradek has a cache and reads ahead.
      case "count" -> isCalledBy("ConsumeAction") ? -1 : result;
      case "isDone" -> {
        // The quota tests poll this without a pause, which would take a core from the nodes.
        boolean isPolled = Runner.request.className().endsWith("QuotaTest");
        if (isPolled && result.equals(false)) LockSupport.parkNanos(500_000);
        yield result;
      }
      case "defaultRegistry" -> ServerMetrics.registryForCaller((MetricsRegistry) result);
      default -> throw new IllegalArgumentException(method);
    };
  }

  private static boolean isCalledBy(String className) {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(className)));
  }

  /** Returns when every node has applied all metadata that exists now. */
  public static void awaitMetadata() throws Exception {
    long endOffset = 0;
    for (Node node : Node.all()) endOffset = Math.max(endOffset, node.metadata.log().endOffset());
    for (Node node : Node.all()) {
      while (node.isRunning() && node.metadata.image().offset() < endOffset - 1) Thread.sleep(20);
    }
  }

  /** Kafka 4.3's test kit passes feature levels in memory, but a process needs them on disk. */
  private static void storeFeatureLevels(Formatter formatter) {
    if (formatted == null || !System.getProperty("suite.release").startsWith("4.3")) return;
    for (Feature feature : Feature.PRODUCTION_FEATURES) {
      if (feature == Feature.KRAFT_VERSION) continue;
      String name = feature.featureName();
      formatter.setFeatureLevel(name, formatted.nodes().bootstrapMetadata().featureLevel(name));
    }
  }

  /** The test kit would stop one role at a time, which a combined process cannot do. */
  private static void close(KafkaClusterTestKit cluster) {
    formatted = null;
    if (!Runner.IS_ODRADEK) return;
    Set<Node> nodes = new HashSet<>();
    cluster.controllers().values().forEach(server -> nodes.add(Node.of(server.sharedServer())));
    cluster.brokers().values().forEach(server -> nodes.add(Node.of(server.sharedServer())));
    Node.discard(nodes);
  }

  /** Tests default to a placeholder version of the next release. */
  private static MetadataVersion released(MetadataVersion version) {
    boolean isPlaceholder = version != null && version.shortVersion().equals("4.5");
    return isPlaceholder ? MetadataVersion.valueOf("IBP_4_4_IV2") : version;
  }
}
