// Serves a node's Prometheus metrics to tests that read Kafka's metric registries.

package suite;

import com.yammer.metrics.core.Gauge;
import com.yammer.metrics.core.MetricName;
import com.yammer.metrics.core.MetricsRegistry;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.Metrics;

final class ServerMetrics {
  private static final String SOCKET_SERVER = "kafka_server_socket_server_metrics_";
  private static final List<String> SOCKET_COUNTERS =
      List.of(
          "successful-authentication-total",
          "failed-authentication-total",
          "successful-reauthentication-total",
          "failed-reauthentication-total",
          "expired-connections-killed-count");

  /** The sum of the series that have all these labels; empty if there is none. */
  static OptionalLong read(Node node, String name, String... labels) {
    return sum(node.get("/metrics"), name, labels);
  }

  private static OptionalLong sum(String page, String name, String... labels) {
    return page.lines()
        .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
        .filter(line -> Arrays.stream(labels).allMatch(line::contains))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .reduce(Long::sum);
  }

  private static long clusterTotal(String name, String... labels) {
    return Node.all().stream()
        .flatMapToLong(node -> read(node, name, labels).stream())
        .reduce(Long::sum)
        .orElseThrow(() -> new AssertionError("No node has the metric " + name));
  }

  /** A snapshot of one server's registry. */
  static Metrics of(Node node) {
    if (Runner.request.className().endsWith("QuotaTest")) return node.quotas.registry();
    if (!Runner.request.className().contains("EndToEndAuthorization"))
      throw new NotApplicable("JVM metrics");
    var metrics = new Metrics();
    String page = node.get("/metrics");
    for (String name : SOCKET_COUNTERS) {
      long value = sum(page, SOCKET_SERVER + name.replace('-', '_')).orElseThrow();
      metrics.addMetric(
          metrics.metricName(name, "socket-server-metrics"), (Measurable) (config, now) -> value);
    }
    return metrics;
  }

  /** For a test, a snapshot of the metric that it reads from the JVM-wide registry. */
  static MetricsRegistry registryForCaller(MetricsRegistry original) {
    // The frames above the caller are this method, TestKit.after and defaultRegistry.
    var frame = StackWalker.getInstance().walk(frames -> frames.skip(3).findFirst()).orElseThrow();
    String caller = frame.getClassName();
    boolean isCleanup = frame.getMethodName().contains("clearLeftOverProcessorMetrics");
    if (isCleanup || !caller.endsWith("Test")) return original;
    var registry = new MetricsRegistry();
    switch (caller.substring(caller.lastIndexOf('.') + 1)) {
      case "EndToEndAuthorizationTest" -> {
        var name = new MetricName("kafka.network", "SocketServer", "ExpiredConnectionsKilledCount");
        registry.newGauge(
            name,
            new Gauge<Double>() {
              @Override
              public Double value() {
                return (double) clusterTotal(SOCKET_SERVER + "expired_connections_killed_count");
              }
            });
      }
      case "ShareConsumerTest" ->
          addMeter(
              registry,
              "RecordAcknowledgementsPerSec,ackType=Renew",
              clusterTotal("kafka_server_sharegroupmetrics_recordacknowledgements_total", "Renew"));
      case "UncleanLeaderElectionTest" ->
          addMeter(
              registry,
              "UncleanLeaderElectionsPerSec",
              clusterTotal("kafka_controller_controllerstats_uncleanleaderelections_total"));
      default -> throw new NotApplicable("JVM metrics");
    }
    registry.shutdown();
    return registry;
  }

  private static void addMeter(MetricsRegistry registry, String name, long count) {
    var id = new MetricName("kafka", "Odradek", name, null, "name=" + name);
    registry.newMeter(id, "events", TimeUnit.SECONDS).mark(count);
  }
}
