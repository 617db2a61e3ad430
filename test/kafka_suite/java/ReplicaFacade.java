// Stands in for Kafka's Partition and UnifiedLog, from a node's metadata, files and metrics.

package suite;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import kafka.cluster.Partition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.HostedPartition;
import org.apache.kafka.storage.internals.checkpoint.LeaderEpochCheckpointFile;
import org.apache.kafka.storage.internals.log.EpochEntry;
import org.apache.kafka.storage.internals.log.LogFileUtils;
import org.apache.kafka.storage.internals.log.UnifiedLog;

record ReplicaFacade(Node node, TopicPartition id) implements Part {
  Optional<Partition> partition() throws Exception {
    return registration()
        .filter(
            found -> node.isRunning() && Replicas.contains(found.replicas, node.config.nodeId()))
        .map(found -> as(Partition.class));
  }

  HostedPartition<Partition> hostedPartition() {
    return directory().isEmpty()
        ? new HostedPartition.None<>()
        : new HostedPartition.Online<>(as(Partition.class));
  }

  Optional<UnifiedLog> log() {
    return directory().map(found -> as(UnifiedLog.class));
  }

  @Override
  public Object resultOf(Method method, Object[] args) throws Exception {
    return switch (method.getName()) {
      case "getLeaderEpoch" -> registration().orElseThrow().leaderEpoch;
      case "leaderReplicaIdOpt" -> leader();
      case "isLeader" -> localLeader().isPresent();
      case "leaderIdIfLocal" -> localLeader();
      case "leaderLogIfLocal" -> localLeader().flatMap(leader -> log());
      case "inSyncReplicaIds" -> Replicas.toSet(registration().orElseThrow().isr);
      case "log" -> log();
      case "localLogOrException" -> log().orElseThrow();
      case "dir" -> files().directory();
      case "parentDir" -> files().directory().getParent();
      case "numberOfSegments" -> files().segments().size();
      case "size" -> files().segments().stream().mapToLong(File::length).sum();
      case "logEndOffset" -> files().endOffset();
      case "logStartOffset" ->
          TieredStorage.withoutUploads(() -> metric("kafka_log_log_logstartoffset"));
      case "localLogStartOffset" -> LogFileUtils.offsetFromFile(files().segments().get(0));
      case "leaderEpochCache" -> as(method.getReturnType());
      case "earliestEntry" -> checkpointedEpochs().stream().findFirst();
      case "highWatermark" -> checkpointedHighWatermark();
      default -> throw Part.unsupported(method);
    };
  }

  private Optional<PartitionRegistration> registration() throws Exception {
    return Optional.ofNullable(node.metadata.image().topics().getTopic(id.topic()))
        .map(topic -> topic.partitions().get(id.partition()));
  }

  private Optional<Integer> leader() throws Exception {
    return registration().map(found -> found.leader).filter(leader -> leader >= 0);
  }

  private Optional<Integer> localLeader() throws Exception {
    return leader().filter(leader -> leader == node.config.nodeId());
  }

  private Optional<File> directory() {
    return node.config.logDirs().stream()
        .map(parent -> new File(parent, id.toString()).getAbsoluteFile())
        .filter(File::exists)
        .findFirst();
  }

  private LogFiles files() {
    return new LogFiles(directory().orElseThrow());
  }

  private List<EpochEntry> checkpointedEpochs() throws IOException {
    File file = LeaderEpochCheckpointFile.newFile(files().directory());
    return file.exists() ? new LeaderEpochCheckpointFile(file, null).read() : List.of();
  }

  /** A follower has no metric for its high watermark. */
  private long checkpointedHighWatermark() throws IOException {
    var file = files().directory().toPath().resolveSibling("replication-offset-checkpoint");
    if (!Files.exists(file)) return 0;
    String prefix = id.topic() + " " + id.partition() + " ";
    return Files.readAllLines(file).stream()
        .filter(line -> line.startsWith(prefix))
        .mapToLong(line -> Long.parseLong(line.substring(prefix.length())))
        .sum();
  }

  private long metric(String name) {
    String topic = "topic=\"" + id.topic() + "\"";
    String partition = "partition=\"" + id.partition() + "\"";
    return ServerMetrics.read(node, name, topic, partition).orElse(-1);
  }
}
