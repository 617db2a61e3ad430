// A group member with Kafka's Java client: see ../groups/members.ts. Without arguments it runs
// several members, for the commands `start KEY=VALUE ...` and `close GROUP NAME` on standard input.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class JavaMember implements ConsumerRebalanceListener {
  final Map<String, String> options = new HashMap<>();
  final Map<TopicPartition, OffsetAndMetadata> uncommitted = new HashMap<>();
  final String id;
  KafkaConsumer<String, String> consumer;
  volatile boolean isClosing;

  JavaMember(String[] args) {
    for (String arg : args) options.put(arg.split("=", 2)[0], arg.split("=", 2)[1]);
    id = options.get("group") + " " + options.get("name");
  }

  public static void main(String[] args) throws Exception {
    Map<String, JavaMember> members = new HashMap<>();
    if (args.length > 0) {
      var member = new JavaMember(args);
      members.put(member.id, member);
      new Thread(() -> System.exit(member.run() ? 0 : 1)).start();
    }
    var input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null;) {
      String[] command = line.split(" ", 2);
      if (command[0].equals("close")) {
        members.get(command[1]).isClosing = true;
      } else {
        var member = new JavaMember(command[1].split(" "));
        members.put(member.id, member);
        new Thread(member::run).start();
      }
    }
    for (var member : members.values()) member.isClosing = true;
  }

  /** Returns whether the member closed cleanly. */
  boolean run() {
    String failure = "";
    try (var producer = newProducer(); var opened = newConsumer()) {
      consumer = opened;
      if (options.containsKey("topic")) consumer.subscribe(List.of(options.get("topic")), this);
      else consumer.subscribe(new SubscriptionPattern(options.get("pattern")), this);
      if (producer != null) producer.initTransactions();
      while (!isClosing) {
        var records = consumer.poll(Duration.ofMillis(300));
        for (var record : records) {
          report("record " + describe(record));
          var partition = new TopicPartition(record.topic(), record.partition());
          uncommitted.put(partition, new OffsetAndMetadata(record.offset() + 1));
        }
        if (producer == null) commit();
        else if (!records.isEmpty()) copy(producer, records);
      }
    } catch (Exception error) {
      error.printStackTrace();
      failure = " " + error;
    }
    System.err.print("closed " + id + failure + "\n");
    return failure.isEmpty();
  }

  KafkaConsumer<String, String> newConsumer() {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", options.get("bootstrap"));
    properties.put("group.id", options.get("group"));
    properties.put("client.id", options.get("name"));
    properties.put("auto.offset.reset", options.getOrDefault("reset", "earliest"));
    properties.put("enable.auto.commit", "false");
    // Members of different groups share client ids, which JMX does not allow.
    properties.put("metric.reporters", "");
    if (options.containsKey("instance")) {
      properties.put("group.instance.id", options.get("instance"));
    }
    if (options.containsKey("classic")) {
      properties.put("group.protocol", "classic");
      properties.put("partition.assignment.strategy", options.get("classic"));
      // Rebootstrapping clears the metadata, which makes the leader start a rebalance.
      properties.put("metadata.recovery.strategy", "none");
      properties.put("heartbeat.interval.ms", "500");
      properties.put("session.timeout.ms", "900000");
    } else {
      properties.put("group.protocol", "consumer");
    }
    return new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
  }

  KafkaProducer<String, String> newProducer() {
    if (!options.containsKey("output")) return null;
    Properties properties = new Properties();
    properties.put("bootstrap.servers", options.get("bootstrap"));
    properties.put("transactional.id", id.replace(' ', '-'));
    properties.put("transaction.timeout.ms", "20000");
    return new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
  }

  void commit() {
    if (uncommitted.isEmpty()) return;
    try {
      consumer.commitSync(uncommitted);
      reportCommit();
    } catch (RebalanceInProgressException | CommitFailedException | RetriableException error) {
      System.err.println(id + " will retry its commit: " + error);
    }
  }

  /** Every error is fatal: a rebalance must not abort a transaction on partitions still owned. */
  void copy(KafkaProducer<String, String> producer, ConsumerRecords<String, String> records)
      throws InterruptedException {
    producer.beginTransaction();
    for (var record : records) {
      producer.send(new ProducerRecord<>(options.get("output"), describe(record)));
    }
    producer.sendOffsetsToTransaction(uncommitted, consumer.groupMetadata());
    // A transaction is then almost always open when the process is killed.
    Thread.sleep(300);
    producer.commitTransaction();
    reportCommit();
  }

  void reportCommit() {
    uncommitted.forEach((one, next) -> report("committed " + nameOf(one) + " " + next.offset()));
    uncommitted.clear();
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    report("assigned " + namesOf(partitions));
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    if (!options.containsKey("output")) commit();
    uncommitted.keySet().removeAll(partitions);
    report("revoked " + namesOf(partitions));
  }

  @Override
  public void onPartitionsLost(Collection<TopicPartition> partitions) {
    uncommitted.keySet().removeAll(partitions);
    report("lost " + namesOf(partitions));
  }

  void report(String event) {
    // The default logger writes errors to standard output, without a line break.
    System.out.print("\n" + id + " " + event + "\n");
  }

  static String describe(ConsumerRecord<String, String> record) {
    return record.topic() + ":" + record.partition() + " " + record.offset();
  }

  static String nameOf(TopicPartition partition) {
    return partition.topic() + ":" + partition.partition();
  }

  static String namesOf(Collection<TopicPartition> partitions) {
    return partitions.stream().map(JavaMember::nameOf).collect(Collectors.joining(" "));
  }
}
