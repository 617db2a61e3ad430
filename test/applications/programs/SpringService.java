package applications;

import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;

/** Copies NAME.in to NAME.out. Every tenth record fails, and is copied as a dead letter. */
@SpringBootApplication
@EnableScheduling
public class SpringService {
  @Value("${service.name}") String name;
  @Autowired KafkaTemplate<String, String> template;

  /** The topic exists with other settings. */
  @Bean
  static NewTopic audit(@Value("${service.name}.audit") String topic) {
    return TopicBuilder.name(topic).partitions(4).config("retention.ms", "3600000").build();
  }

  @RetryableTopic(
      attempts = "3", numPartitions = "3", backOff = @BackOff(delay = 500, multiplier = 2))
  @KafkaListener(topics = "${service.name}.in", groupId = "${service.name}")
  public void handle(String value) {
    if (value.endsWith("0")) throw new IllegalStateException("planned failure");
    copy(value);
  }

  @DltHandler
  public void copy(String value) {
    template.send(name + ".out", value, value).join();
  }

  public static void main(String[] args) {
    SpringApplication.run(SpringService.class, args);
  }
}
