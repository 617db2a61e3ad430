// Reads one batch in Base64 per line, as the Java consumer does. Prints the CRC-32 of its values,
// or "invalid".

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.zip.CRC32;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.internals.BufferSupplier;

public class BatchVerdicts {
  public static void main(String[] args) {
    var buffers = BufferSupplier.create();
    new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> {
      var bytes = ByteBuffer.wrap(Base64.getDecoder().decode(line));
      var batch = MemoryRecords.readableRecords(bytes).batches().iterator().next();
      var crc = new CRC32();
      try (var records = batch.streamingIterator(buffers)) {
        records.forEachRemaining(record -> {
          if (record.hasValue()) crc.update(record.value());
        });
        System.out.println(crc.getValue());
      } catch (Throwable error) {
        System.out.println("invalid");
      }
    });
  }
}
