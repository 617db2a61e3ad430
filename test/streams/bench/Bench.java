// The Kafka Streams side of main.ts, with the arguments and output of program.ts.

import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;

public class Bench {
  static long seen;

  public static void main(String[] args) {
    var config = new Properties();
    config.put("bootstrap.servers", args[0]);
    config.put("application.id", args[1]);
    config.put("state.dir", args[5]);
    config.put("processing.guarantee", "exactly_once_v2");
    config.put("commit.interval.ms", 100);
    config.put("statestore.cache.max.bytes", 32 << 20);
    config.put("default.key.serde", Serdes.StringSerde.class);
    config.put("default.value.serde", Serdes.ByteArraySerde.class);
    var stores = args[4].equals("disk") ? BuiltInDslStoreSuppliers.ROCKS_DB : BuiltInDslStoreSuppliers.IN_MEMORY;
    config.put("dsl.store.suppliers.class", stores.getClass());
    var builder = new StreamsBuilder(new TopologyConfig(new StreamsConfig(config)));
    var grouped = builder.<String, byte[]>stream(args[2]).peek((key, value) -> {
      if (++seen % 10_000 == 0) System.out.println(seen);
    }).groupByKey();
    if (args[3].equals("count")) {
      grouped.count();
    } else {
      grouped.windowedBy(TimeWindows.ofSizeAndGrace(Duration.ofSeconds(10), Duration.ofSeconds(1)))
          .aggregate(() -> 0L, (key, value, sum) -> sum + value.length,
              Materialized.with(Serdes.String(), Serdes.Long()));
    }
    new KafkaStreams(builder.build(), config).start();
  }
}
