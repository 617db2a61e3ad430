// Reads the segments in a partition's directory with Kafka's code.

package suite;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

record LogFiles(File directory) {
  List<File> segments() {
    File[] files = directory.listFiles((parent, name) -> name.endsWith(".log"));
    return files == null ? List.of() : Arrays.stream(files).sorted().toList();
  }

  List<RecordBatch> batches() throws IOException {
    List<RecordBatch> batches = new ArrayList<>();
    for (File segment : segments()) {
      var bytes = ByteBuffer.wrap(Files.readAllBytes(segment.toPath()));
      MemoryRecords.readableRecords(bytes).batches().forEach(batches::add);
    }
    return batches;
  }

  long endOffset() throws IOException {
    long baseOffset =
        segments().stream()
            .mapToLong(file -> Long.parseLong(file.getName().replace(".log", "")))
            .max()
            .orElse(0);
    return batches().stream().mapToLong(RecordBatch::nextOffset).reduce(baseOffset, Math::max);
  }
}
