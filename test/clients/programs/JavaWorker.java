// A worker with Kafka's Java share consumer: see ../share/workers.ts.

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

public class JavaWorker {
  static final Map<String, String> options = new HashMap<>();
  /** When each delivery in progress began, in ms. */
  static final Map<String, Long> began = new HashMap<>();
  static volatile boolean isClosing;

  public static void main(String[] args) throws Exception {
    for (String arg : args) options.put(arg.split("=", 2)[0], arg.split("=", 2)[1]);
    var input = new Thread(JavaWorker::awaitEndOfInput);
    input.setDaemon(true);
    input.start();
    Properties properties = new Properties();
    properties.put("bootstrap.servers", options.get("bootstrap"));
    properties.put("group.id", options.get("group"));
    properties.put("client.id", options.get("name"));
    properties.put("share.acknowledgement.mode", "explicit");
    var strings = new StringDeserializer();
    try (var consumer = new KafkaShareConsumer<>(properties, strings, strings)) {
      consumer.setAcknowledgementCommitCallback((offsets, error) -> {
        if (error != null) report("failed " + offsets + " " + error);
      });
      consumer.subscribe(List.of(options.get("topic")));
      while (!isClosing) {
        for (var record : consumer.poll(Duration.ofMillis(500))) {
          consumer.acknowledge(record, process(record));
        }
      }
    }
  }

  /** A renewed record is returned by a later poll again, with the same delivery count. */
  static AcknowledgeType process(ConsumerRecord<String, String> record) throws Exception {
    short count = record.deliveryCount().orElseThrow();
    String delivery = record.partition() + ":" + record.offset() + " " + count;
    if (began.putIfAbsent(delivery, System.currentTimeMillis()) == null) {
      report("received " + delivery);
    }
    String[] task = record.value().split(" ");
    long number = Long.parseLong(task[1]);
    if (task[0].equals("work") && System.currentTimeMillis() < began.get(delivery) + number) {
      Thread.sleep(Math.min(number, 500));
      if (number > 500) return AcknowledgeType.RENEW;
    }
    began.remove(delivery);
    if (task[0].equals("hang") && count <= number) Thread.sleep(Long.MAX_VALUE);
    if (task[0].equals("release") && count <= number) return AcknowledgeType.RELEASE;
    return task[0].equals("reject") ? AcknowledgeType.REJECT : AcknowledgeType.ACCEPT;
  }

  static void awaitEndOfInput() {
    try {
      System.in.readAllBytes();
    } catch (IOException error) {
      error.printStackTrace();
    }
    isClosing = true;
  }

  static void report(String event) {
    System.out.print(options.get("group") + " " + options.get("name") + " " + event + "\n");
  }
}
