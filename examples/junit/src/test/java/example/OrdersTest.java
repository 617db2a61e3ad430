package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OrdersTest {
  @AutoClose ThrowawayBroker broker;

  @BeforeEach
  void startBroker() throws Exception {
    broker = ThrowawayBroker.start("--topic", "orders:3");
  }

  @Test
  void aGroupReadsAnOrder() throws Exception {
    Map<String, Object> config =
        Map.of(
            "bootstrap.servers", broker.bootstrapServers(),
            "group.id", "shipping",
            "auto.offset.reset", "earliest");
    var writer = new StringSerializer();
    try (var producer = new KafkaProducer<>(config, writer, writer)) {
      producer.send(new ProducerRecord<>("orders", "tea")).get();
    }
    var reader = new StringDeserializer();
    try (var consumer = new KafkaConsumer<>(config, reader, reader)) {
      consumer.subscribe(List.of("orders"));
      assertEquals("tea", consumer.poll(Duration.ofSeconds(30)).iterator().next().value());
    }
  }
}
