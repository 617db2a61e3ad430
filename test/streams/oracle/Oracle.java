// Runs cases through Kafka Streams' TopologyTestDriver. Reads a file with one case per line, and
// prints for each the results of every record. cases.ts describes the format.

import com.fasterxml.jackson.databind.*;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.*;
import org.apache.kafka.streams.state.internals.InMemoryWindowBytesStoreSupplier;

public class Oracle {
  static final Duration LONG = Duration.ofDays(1);
  static final ValueJoiner<String, String, String> PAIR = (left, right) -> left + "+" + right;
  static final Aggregator<String, String, String> APPEND = (key, value, all) -> all + value;

  public static void main(String[] args) throws Exception {
    var json = new ObjectMapper();
    var config = new Properties();
    config.put("application.id", "oracle");
    config.put("state.dir", args[1]);
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.StringSerde.class);
    config.put("statestore.cache.max.bytes", 0);
    config.put("metric.reporters", "");
    config.put("__emit.interval.ms.kstreams.windowed.aggregation__", 0L);
    config.put("__emit.interval.ms.kstreams.outer.join.spurious.results.fix__", 0L);
    for (var line : Files.readAllLines(Path.of(args[0]))) {
      System.out.println(json.writeValueAsString(run(json.readTree(line), config)));
    }
  }

  static List<List<String>> run(JsonNode test, Properties config) {
    var builder = new StreamsBuilder();
    build(builder, test).to("out");
    var steps = new ArrayList<List<String>>();
    try (var driver = new TopologyTestDriver(builder.build(), config)) {
      var out = driver.createOutputTopic("out", new StringDeserializer(), new StringDeserializer());
      for (var record : test.get("records")) {
        driver
            .createInputTopic(record.get(0).asText(), new StringSerializer(), new StringSerializer())
            .pipeInput(record.get(1).textValue(), record.get(2).textValue(), record.get(3).asLong());
        steps.add(out.readRecordsToList().stream()
            .map(one -> one.key() + " " + one.value() + " " + one.timestamp()).toList());
      }
    }
    return steps;
  }

  static KStream<String, String> build(StreamsBuilder builder, JsonNode test) {
    var mode = test.get("mode").asText();
    switch (test.get("operator").asText()) {
      case "stream-table": {
        KStream<String, String> left = builder.stream("L");
        var right = table(builder, "R");
        return mode.equals("inner") ? left.join(right, PAIR) : left.leftJoin(right, PAIR);
      }
      case "table-table": {
        var left = table(builder, "L");
        var right = table(builder, "R");
        if (mode.equals("inner")) return left.join(right, PAIR).toStream();
        return (mode.equals("left") ? left.leftJoin(right, PAIR) : left.outerJoin(right, PAIR)).toStream();
      }
      case "stream-stream":
        return join(builder.stream("L"), builder.stream("R"), test);
      default:
        return aggregate(builder.stream("L"), test)
            .toStream((id, value) -> id.key() + ":" + id.window().start() + "-" + id.window().end());
    }
  }

  static KTable<String, String> table(StreamsBuilder builder, String topic) {
    return builder.table(topic, Materialized.as(Stores.inMemoryKeyValueStore(topic)));
  }

  static KStream<String, String> join(
      KStream<String, String> left, KStream<String, String> right, JsonNode test) {
    var windows = JoinWindows.ofTimeDifferenceAndGrace(ms(test, "a"), ms(test, "grace")).after(ms(test, "b"));
    var stores = StreamJoined.<String, String, String>with(joinStore("l", windows), joinStore("r", windows));
    return switch (test.get("mode").asText()) {
      case "inner" -> left.join(right, PAIR, windows, stores);
      case "left" -> left.leftJoin(right, PAIR, windows, stores);
      default -> left.outerJoin(right, PAIR, windows, stores);
    };
  }

  /** Keeps records 1 ms longer than the DSL allows, which is a deliberate difference. */
  static WindowBytesStoreSupplier joinStore(String name, JoinWindows windows) {
    long retention = windows.size() + windows.gracePeriodMs();
    return new InMemoryWindowBytesStoreSupplier(name, retention + 1, windows.size(), true) {
      @Override
      public long retentionPeriod() {
        return retention;
      }
    };
  }

  static KTable<Windowed<String>, String> aggregate(KStream<String, String> input, JsonNode test) {
    var grouped = input.groupByKey(Grouped.with(Serdes.String(), Serdes.String()));
    var operator = test.get("operator").asText();
    var isFinal = test.get("mode").asText().equals("final");
    var emit = isFinal ? EmitStrategy.onWindowClose() : EmitStrategy.onWindowUpdate();
    Duration size = ms(test, "a"), grace = ms(test, "grace");
    if (operator.equals("session")) {
      return grouped.windowedBy(SessionWindows.ofInactivityGapAndGrace(size, grace)).emitStrategy(emit)
          .aggregate(() -> "", APPEND, (key, a, b) -> a + b,
              Materialized.as(Stores.inMemorySessionStore("s", LONG)));
    }
    var advance = operator.equals("hopping") ? ms(test, "b") : size;
    var windowed = operator.equals("sliding")
        ? grouped.windowedBy(SlidingWindows.ofTimeDifferenceAndGrace(size, grace))
        : grouped.windowedBy(TimeWindows.ofSizeAndGrace(size, grace).advanceBy(advance));
    return windowed.emitStrategy(emit)
        .aggregate(() -> "", APPEND, Materialized.as(Stores.inMemoryWindowStore("w", LONG, size, false)));
  }

  static Duration ms(JsonNode test, String name) {
    return Duration.ofMillis(test.get(name).asLong());
  }
}
