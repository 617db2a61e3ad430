// Turns JUnit's events into results, and writes a log file for each test that needs attention.

package suite;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.opentest4j.TestAbortedException;

final class Recorder implements TestExecutionListener {
  private static final int OUTPUT_BYTES_MAX = 4 << 20;
  private static final int DETAIL_LENGTH_MAX = 400;
  private static final ByteArrayOutputStream OUTPUT =
      new ByteArrayOutputStream() {
        @Override
        public synchronized void write(byte[] bytes, int offset, int length) {
          if (count < OUTPUT_BYTES_MAX) super.write(bytes, offset, length);
        }
      };

  /** See `TestResult` in ../results.ts. */
  public record Result(
      String method,
      String variant,
      String outcome,
      String detail,
      String controllers,
      long ms,
      String log) {}

  private record Verdict(String outcome, String detail) {}

  final List<Result> results = new ArrayList<>();
  private long startedNs = System.nanoTime();

  static void captureOutput() {
    System.setOut(new PrintStream(OUTPUT, true));
    System.setErr(System.out);
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    NotApplicable.first = null;
    Wording.DIFFERENCES.clear();
    Wording.MESSAGES.clear();
    KeyPairs.reset();
    OUTPUT.reset();
    startedNs = System.nanoTime();
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    record(test, new Verdict("excluded", "disabled in Kafka"), null);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Throwable failure = result.getThrowable().orElse(null);
    if (!test.isTest() && failure == null) return;
    // Kafka's extension never closes a cluster whose setup has failed.
    if (test.getDisplayName().contains("Type=Raft")) Node.discard(Node.all());
    record(test, judge(failure), failure == null ? NotApplicable.first : failure);
    Node.forgetStopped();
  }

  private static Verdict judge(Throwable failure) {
    for (Node node : Node.all()) {
      if (node.hasCrashed()) return new Verdict("failed", node + " exited unexpectedly");
      var error = node.firstError();
      if (error.isPresent()) return new Verdict("failed", oneLine(node + " logged " + error.get()));
    }
    NotApplicable need = NotApplicable.first;
    // A suppressed one comes from the cleanup after another failure.
    if (need != null && (failure == null || !List.of(failure.getSuppressed()).contains(need))) {
      return new Verdict("skipped", need.getMessage());
    }
    if (failure instanceof TestAbortedException) return new Verdict("skipped", describe(failure));
    if (failure != null) return new Verdict("failed", describe(failure));
    if (Runner.IS_ODRADEK && Node.all().stream().noneMatch(Node::wasStarted)) {
      return new Verdict("excluded", "starts no node");
    }
    if (Wording.DIFFERENCES.isEmpty()) return new Verdict("passed", "");
    return new Verdict("wording", String.join(" | ", Wording.MESSAGES));
  }

  private void record(TestIdentifier test, Verdict verdict, Throwable failure) {
    // An event of the class, such as a failed setup, applies to all of its methods.
    List<String> methods =
        test.getSource().orElse(null) instanceof MethodSource source
            ? List.of(source.getMethodName())
            : Runner.request.methods();
    String segment = test.getUniqueIdObject().getLastSegment().getValue();
    String variant = segment.startsWith("#") ? segment.substring(1) : "";
    String nodeLogs =
        Node.all().stream()
            .map(node -> "\n==== " + node + "\n" + node.takeLog())
            .collect(Collectors.joining());
    String log = "";
    if (failure != null || verdict.outcome().matches("failed|wording")) {
      log = Runner.request.logPrefix() + methods.get(0) + variant + ".log";
      writeLog(Path.of(log), test.getDisplayName(), failure, nodeLogs);
    }
    String controllers =
        Node.all().isEmpty()
            ? ""
            : Node.all().stream().anyMatch(Node::isCombined) ? "combined" : "dedicated";
    long ms = (System.nanoTime() - startedNs) / 1_000_000;
    for (String method : methods) {
      results.add(
          new Result(method, variant, verdict.outcome(), verdict.detail(), controllers, ms, log));
    }
  }

  private static void writeLog(Path path, String title, Throwable failure, String nodeLogs) {
    try (var out = new PrintWriter(path.toFile())) {
      out.println(title);
      Wording.DIFFERENCES.forEach(difference -> out.println("Wording: " + difference));
      if (failure != null) failure.printStackTrace(out);
      out.println(nodeLogs + "\n==== test\n" + OUTPUT);
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** The innermost test frame, the failure and its root cause. */
  private static String describe(Throwable failure) {
    // JUnit's timeout suppresses the exception that shows where the test was waiting.
    if (failure instanceof TimeoutException && failure.getSuppressed().length > 0) {
      return describe(failure.getSuppressed()[0]) + " (timed out)";
    }
    Throwable root = failure;
    while (root.getCause() != null) root = root.getCause();
    String location =
        Arrays.stream(failure.getStackTrace())
            .filter(
                frame -> String.valueOf(frame.getFileName()).matches(".*Test(Helper|Base)?\\..*"))
            .findFirst()
            .map(frame -> frame.getFileName() + ":" + frame.getLineNumber() + " ")
            .orElse("");
    String text = location + failure + (root == failure ? "" : " <- " + root);
    return oneLine(text.replaceAll("\\b(?:org|java)\\.[a-z0-9.]+\\.(?=[A-Z])", ""));
  }

  private static String oneLine(String text) {
    String line = text.replaceAll("\\s+", " ");
    return line.substring(0, Math.min(DETAIL_LENGTH_MAX, line.length()));
  }
}
