package applications;

import java.io.File;
import java.io.FileReader;
import java.util.Properties;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** NAME PORT PARALLELISM [CHECKPOINT]: copies NAME.in to NAME.out exactly once. */
public class FlinkJob {
  /** Once the file "crash" exists, halts the JVM when a checkpoint with new records completes. */
  public static class Crash
      implements MapFunction<String, String>, CheckpointedFunction, CheckpointListener {
    private boolean isArmed;
    private long lastCheckpoint = Long.MAX_VALUE;

    public String map(String value) {
      isArmed = new File("crash").exists();
      return value;
    }

    public void initializeState(FunctionInitializationContext context) {}

    public void snapshotState(FunctionSnapshotContext context) {
      if (isArmed) lastCheckpoint = Math.min(lastCheckpoint, context.getCheckpointId());
    }

    public void notifyCheckpointComplete(long id) {
      if (id >= lastCheckpoint) Runtime.getRuntime().halt(9);
    }
  }

  public static void main(String[] args) throws Exception {
    var name = args[0];
    var config = localCluster(Integer.parseInt(args[1]));
    if (args.length > 3) config.setString("execution.state-recovery.path", args[3]);
    var env = StreamExecutionEnvironment.createLocalEnvironment(Integer.parseInt(args[2]), config);
    env.enableCheckpointing(3000);

    var client = new Properties();
    client.load(new FileReader("client.properties"));
    var source = KafkaSource.<String>builder()
        .setProperties(client)
        .setTopics(name + ".in")
        .setGroupId(name)
        .setValueOnlyDeserializer(new SimpleStringSchema())
        .build();
    var sink = KafkaSink.<String>builder()
        .setKafkaProducerConfig(client)
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
        .setTransactionalIdPrefix(name + ".sink")
        // Flink's default of one hour exceeds the default transaction.max.timeout.ms.
        .setProperty("transaction.timeout.ms", "900000")
        .setRecordSerializer(KafkaRecordSerializationSchema.builder()
            .setTopic(name + ".out")
            .setValueSerializationSchema(new SimpleStringSchema())
            .build())
        .build();

    var input = env.fromSource(source, WatermarkStrategy.noWatermarks(), "in").uid("in");
    // The first branch of a chain is notified first, so the crash precedes the sink's commit.
    input.map(new Crash()).uid("crash");
    input.sinkTo(sink).uid("out");
    env.execute();
  }

  private static Configuration localCluster(int port) {
    var config = new Configuration();
    config.setString("rest.bind-address", "127.0.0.1");
    config.setString("jobmanager.bind-host", "127.0.0.1");
    config.setString("taskmanager.bind-host", "127.0.0.1");
    config.setString("taskmanager.host", "127.0.0.1");
    config.setString("rest.bind-port", "" + port);
    config.setString("blob.server.port", "" + (port + 1));
    config.setString("pekko.ask.timeout", "120 s");
    config.setString("execution.checkpointing.dir", new File("checkpoints").toURI().toString());
    return config;
  }
}
