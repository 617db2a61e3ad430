// Kafka Streams: joins the words of lines with what kind of word each is, and counts them by kind
// and word in windows of time. Every change of a count is told once.

import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.TimeWindows;

public class WordCounts {
  static final TimeWindows WINDOWS =
      TimeWindows.ofSizeAndGrace(Duration.ofSeconds(10), Duration.ofDays(1));

  public static void main(String[] args) {
    var builder = new StreamsBuilder();
    var kinds = builder.<String, String>table("kinds");
    builder.<String, String>stream("lines")
        .flatMapValues(line -> List.of(line.split(" ")))
        .selectKey((key, word) -> word)
        .join(kinds, (word, kind) -> kind + "-" + word)
        .groupBy((word, named) -> named)
        .windowedBy(WINDOWS)
        .count()
        .toStream()
        .map((window, count) -> new KeyValue<>(
            window.key() + "@" + window.window().start(), Long.toString(count)))
        .to("counts");
    Properties properties = new Properties();
    properties.put("bootstrap.servers", args[0]);
    properties.put("state.dir", args[1]);
    properties.put("application.id", "word-counts");
    properties.put("processing.guarantee", "exactly_once_v2");
    properties.put("default.key.serde", Serdes.StringSerde.class);
    properties.put("default.value.serde", Serdes.StringSerde.class);
    // A cache would tell only the last of several changes.
    properties.put("statestore.cache.max.bytes", "0");
    properties.put("group.protocol", args[2]);
    if (args[2].equals("classic")) {
      properties.put("session.timeout.ms", "10000");
    } else {
      // The endpoint is only advertised: no query is sent to it.
      properties.put("application.server", args[3]);
    }
    var streams = new KafkaStreams(builder.build(), properties);
    streams.setStateListener((now, before) -> System.err.println("now " + now));
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }
}
