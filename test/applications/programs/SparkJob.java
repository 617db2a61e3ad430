package applications;

import java.io.FileReader;
import java.util.HashMap;
import java.util.Properties;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

/** PORT [TIMESTAMP]: counts the records since a time, then copies spark.in-N to spark.out. */
public class SparkJob {
  public static void main(String[] args) throws Exception {
    var properties = new Properties();
    properties.load(new FileReader("client.properties"));
    var client = new HashMap<String, String>();
    properties.forEach((key, value) -> client.put((String) key, (String) value));

    int port = Integer.parseInt(args[0]);
    var spark = SparkSession.builder()
        .master("local[1]")
        .config("spark.ui.enabled", false)
        .config("spark.driver.host", "127.0.0.1")
        .config("spark.driver.bindAddress", "127.0.0.1")
        .config("spark.driver.port", port)
        .config("spark.blockManager.port", port + 1)
        .config("spark.sql.shuffle.partitions", 1)
        .config("spark.log.level", "WARN")
        .getOrCreate();

    if (args.length > 1) {
      long count = spark.read().format("kafka").options(client)
          .option("subscribe", "spark.in-timed")
          .option("startingTimestamp", args[1])
          .option("startingOffsetsByTimestampStrategy", "latest")
          .load()
          .count();
      System.out.println("Records since the timestamp: " + count);
    }

    spark.readStream().format("kafka").options(client)
        .option("subscribePattern", "spark\\.in-\\d+")
        .option("startingOffsets", "earliest")
        .option("kafka.isolation.level", "read_committed")
        .option("includeHeaders", true)
        .load()
        .select("key", "value", "headers")
        .writeStream().format("kafka").options(client)
        .option("topic", "spark.out")
        .option("checkpointLocation", "checkpoint")
        .trigger(Trigger.ProcessingTime(3000))
        .start()
        .awaitTermination();
  }
}
