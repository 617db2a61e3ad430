// Produces and consumes a record with each of the three Kafka containers of Testcontainers.

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

public class RoundTrip {
  public static void main(String[] args) throws Exception {
    var image = DockerImageName.parse("odradek:8.0.0");
    try (var kafka = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"))) {
      kafka.start();
      roundTrip(kafka.getBootstrapServers(), "apache");
    }
    var confluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
    try (var kafka = new ConfluentKafkaContainer(confluent)) {
      kafka.start();
      roundTrip(kafka.getBootstrapServers(), "confluent");
    }
    try (var kafka = new org.testcontainers.containers.KafkaContainer(confluent).withKraft()) {
      kafka.start();
      roundTrip(kafka.getBootstrapServers(), "deprecated");
    }
  }

  static void roundTrip(String servers, String value) throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", servers, "group.id", "test", "auto.offset.reset", "earliest");
    var serializer = new StringSerializer();
    var deserializer = new StringDeserializer();
    try (var producer = new KafkaProducer<>(config, serializer, serializer);
        var consumer = new KafkaConsumer<>(config, deserializer, deserializer)) {
      producer.send(new ProducerRecord<>("orders", value)).get();
      consumer.subscribe(List.of("orders"));
      consumer.poll(Duration.ofSeconds(60)).forEach(record -> System.out.println(record.value()));
    }
  }
}
