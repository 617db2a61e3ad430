// Selects among the cluster configurations, layouts and group protocols that a test declares.

package suite;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.common.test.api.Type;
import org.apache.kafka.common.test.junit.RaftClusterInvocationContext;

final class Variants {
  /** Whether a quick run has left out a variant. */
  static volatile boolean hasOmitted;

  /** Whether a test that ran on combined nodes also declares dedicated controllers. */
  static volatile boolean hasDedicatedLayout;

  static void reset() {
    hasOmitted = false;
    hasDedicatedLayout = false;
  }

  static <T> Stream<T> select(List<T> declared) {
    if (!Runner.request.isQuick() || declared.size() < 2) return declared.stream();
    hasOmitted = true;
    return declared.stream().skip(declared.size() - 1);
  }

  /** One invocation per configuration, on combined nodes only if the test declares them. */
  static Stream<?> clusters(List<?> declared) {
    if (declared.isEmpty()) return Stream.empty();
    String name = (String) field(declared.get(0), "baseDisplayName");
    var configs = declared.stream().map(one -> (ClusterConfig) field(one, "clusterConfig"));
    return select(configs.distinct().toList())
        .map(config -> new RaftClusterInvocationContext(name, config, isCombined(config)));
  }

  private static boolean isCombined(ClusterConfig config) {
    if (Runner.request.layout().equals("dedicated")) return false;
    if (config.clusterTypes().size() > 1) hasDedicatedLayout = true;
    return config.clusterTypes().contains(Type.CO_KRAFT);
  }

  private static Object field(Object owner, String name) {
    try {
      var field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException(error);
    }
  }
}
