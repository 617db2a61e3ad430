// Prints `PARTITION OFFSET KEY SIZE` for each committed record. Arguments: servers and topic.

import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class CommittedReader {
  public static void main(String[] args) {
    Map<String, Object> config = Map.of(
        "bootstrap.servers", args[0],
        "isolation.level", "read_committed",
        "auto.offset.reset", "none",
        "receive.buffer.bytes", -1);
    try (var consumer =
        new KafkaConsumer<>(config, new StringDeserializer(), new ByteBufferDeserializer())) {
      var partitions = consumer.partitionsFor(args[1]).stream()
          .map(one -> new TopicPartition(one.topic(), one.partition())).toList();
      consumer.assign(partitions);
      partitions.forEach(one -> consumer.seek(one, 0));
      var ends = consumer.endOffsets(partitions);
      while (partitions.stream().anyMatch(one -> consumer.position(one) < ends.get(one))) {
        for (var one : consumer.poll(Duration.ofMillis(200))) {
          int size = one.value().remaining();
          System.out.println(one.partition() + " " + one.offset() + " " + one.key() + " " + size);
        }
      }
    }
  }
}
