// Java clients for `java_clients_test.ts`. Groups commit offsets as fast as the broker responds,
// while a producer and a consumer exchange numbered records. The load ends with standard input.
// Exits with an error if a record or a commit is lost, or a record is repeated or reordered.

import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

public class BusyClients {
  static final int GROUPS = 8;
  static final int COMMITTED_PARTITIONS = 200;
  /** Each of four reactors is the home of one of these. */
  static final List<Integer> PARTITIONS = List.of(0, 8, 16, 24);

  static final Map<String, Object> config = new HashMap<>();
  static volatile boolean isStopping;

  public static void main(String[] args) throws Exception {
    for (var setting : args) config.put(setting.split("=", 2)[0], setting.split("=", 2)[1]);
    var pool = Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());
    var results = new ArrayList<Future<String>>();
    for (int partition : PARTITIONS) results.add(pool.submit(() -> exchange(partition)));
    for (int i = 0; i < GROUPS; i++) {
      var group = "committer-" + i;
      results.add(pool.submit(() -> commit(group)));
    }
    System.in.readAllBytes();
    isStopping = true;
    for (var result : results) System.out.println(result.get(60, TimeUnit.SECONDS));
  }

  static KafkaConsumer<Long, Long> consumer(Map<String, Object> more) {
    var all = new HashMap<>(config);
    all.putAll(more);
    return new KafkaConsumer<>(all, new LongDeserializer(), new LongDeserializer());
  }

  static String commit(String group) {
    var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
    try (var consumer = consumer(Map.of("group.id", group, "enable.auto.commit", false))) {
      long round = 0;
      while (!isStopping) {
        var offset = new OffsetAndMetadata(++round);
        for (int i = 0; i < COMMITTED_PARTITIONS; i++) {
          offsets.put(new TopicPartition("committed", i), offset);
        }
        consumer.commitSync(offsets);
        if (round % 50 == 0) check(offsets.equals(consumer.committed(offsets.keySet())), group);
      }
      check(offsets.equals(consumer.committed(offsets.keySet())), group);
      return group + ": " + round + " commits";
    }
  }

  /** The consumer is a group member, with the classic protocol or that of KIP-848. */
  static String exchange(int partition) throws Exception {
    var protocol = partition % 16 == 0 ? "classic" : "consumer";
    var member = Map.<String, Object>of(
        "group.id", "reader-" + partition, "group.protocol", protocol,
        "auto.offset.reset", "earliest");
    var received = new AtomicLong();
    try (var producer = new KafkaProducer<>(config, new LongSerializer(), new LongSerializer());
        var consumer = consumer(member)) {
      consumer.subscribe(List.of("numbers-" + partition));
      Runnable poll = () -> {
        for (var record : consumer.poll(Duration.ofMillis(20))) {
          check(record.value() == received.getAndIncrement(), "record " + record);
        }
      };
      long sent = 0;
      for (; !isStopping; sent++) {
        var record = new ProducerRecord<>("numbers-" + partition, partition, sent, sent);
        check(producer.send(record).get().offset() == sent, "offset of " + record);
        poll.run();
      }
      while (received.get() < sent) poll.run();
      return "numbers-" + partition + ": " + sent + " records";
    }
  }

  static void check(boolean holds, String what) {
    if (!holds) throw new AssertionError("Unexpected " + what);
  }
}
