// A node's metadata: its copy of the metadata log, replayed by Kafka's code up to the offset that
// the node has applied.

package suite;

import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.metadata.MetadataRecordSerde;

final class MetadataView {
  private static final int APPLY_WAIT_MS = 1000;
  private static final int POLL_MS = 20;

  private final Node node;
  private MetadataImage image = MetadataImage.EMPTY;
  private long appliedEndOffset;

  MetadataView(Node node) {
    this.node = node;
  }

  LogFiles log() {
    return new LogFiles(new File(node.config.metadataLogDir(), "__cluster_metadata-0"));
  }

  synchronized MetadataImage image() throws IOException, InterruptedException {
    if (!node.isRunning()) return image;
    var delta = new MetadataDelta.Builder().setImage(image).build();
    long offset = image.offset();
    for (RecordBatch batch : log().batches()) {
      if (batch.lastOffset() <= offset) continue;
      List<ApiMessage> changes = changesIn(batch);
      if (!changes.isEmpty() && !awaitApplied(batch.lastOffset())) break;
      changes.forEach(delta::replay);
      offset = batch.lastOffset();
    }
    if (offset > image.offset()) image = delta.apply(new MetadataProvenance(offset, 0, 0, true));
    return image;
  }

  private static List<ApiMessage> changesIn(RecordBatch batch) {
    List<ApiMessage> changes = new ArrayList<>();
    if (batch.isControlBatch()) return changes;
    for (var record : batch) {
      var value = new ByteBufferAccessor(record.value());
      ApiMessage message = MetadataRecordSerde.INSTANCE.read(value, record.valueSize()).message();
      String type = message.getClass().getSimpleName();
      if (!type.equals("NoOpRecord") && !type.endsWith("TransactionRecord")) changes.add(message);
    }
    return changes;
  }

  /** One reactor may serve a change before all have applied it, and the view must not lag it. */
  private boolean awaitApplied(long offset) throws InterruptedException {
    for (int ms = 0; appliedEndOffset <= offset && ms < APPLY_WAIT_MS; ms += POLL_MS) {
      if (ms > 0) Thread.sleep(POLL_MS);
      String text = node.get("/applied");
      if (text.isEmpty()) return false;
      appliedEndOffset = Long.parseLong(text.trim());
    }
    return appliedEndOffset > offset;
  }
}
