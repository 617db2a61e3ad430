// Serves a node's throttle times to the subclasses of BaseQuotaTest.

package suite;

import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.common.metrics.Measurable;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.server.quota.QuotaType;

final class QuotaMetrics {
  private static final long POLL_NS = 250_000_000;
  private static final Pattern THROTTLE_TIME =
      Pattern.compile(
          "kafka_server_(produce|fetch|request)_throttle_time\\{user=\"(.*)\",client_id=\"(.*)\"}");

  private final Node node;
  private String page;
  private long scrapedNs;

  QuotaMetrics(Node node) {
    this.node = node;
  }

  /** The series that exist now. Their values stay current. */
  Metrics registry() {
    var metrics = new Metrics();
    for (var series : THROTTLE_TIME.matcher(page()).results().toList()) {
      String group = QuotaType.valueOf(series.group(1).toUpperCase()).toString();
      var tags = Map.of("user", series.group(2), "client-id", series.group(3));
      // Without samples, Odradek reports an average of 0 and Kafka NaN.
      Measurable average = valueOf(series.group(), Double.NaN);
      metrics.addMetric(metrics.metricName("throttle-time", group, tags), average);
    }
    metrics.addMetric(
        metrics.metricName("exempt-request-time", "Request"),
        valueOf("kafka_server_request_exempt_request_time", 0));
    return metrics;
  }

  private Measurable valueOf(String series, double withoutSamples) {
    return (config, now) ->
        page()
            .lines()
            .filter(line -> line.startsWith(series + " "))
            .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
            .filter(value -> value != 0)
            .findFirst()
            .orElse(withoutSamples);
  }

  /** A scrape per record would keep a client below its quota, so only assertions get a new one. */
  private synchronized String page() {
    boolean isAssertion =
        StackWalker.getInstance()
            .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().startsWith("verify")));
    if (page == null || isAssertion || System.nanoTime() - scrapedNs > POLL_NS) {
      page = node.get("/metrics");
      scrapedNs = System.nanoTime();
    }
    return page;
  }
}
