// One run of a node, from its start until it stops, in a new process or a reused one.

package suite;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

final class NodeProcess {
  private static final Pattern READY_LINE = Pattern.compile(" ready in \\d+ ms on ");

  /** As in ../reused_process.ts. */
  private static final String IDLE_LINE = "The process is idle";

  /** A stopped node leaves some memory for the exit of its process to free. */
  private static final int USES_MAX = 60;

  private static final List<NodeProcess> IDLE = new ArrayList<>();

  /** Completes with false if the process exits before it serves requests. */
  final CompletableFuture<Boolean> ready = new CompletableFuture<>();

  private final CountDownLatch stopped = new CountDownLatch(1);
  private final List<String> command = Runner.request.command();
  private final boolean isBroker;
  private final Process process;
  private final int uses;
  private volatile boolean isStopping;
  private volatile boolean isKilled;
  private volatile boolean hasCrashed;

  NodeProcess(Path properties, boolean isBroker, StringBuffer log) throws IOException {
    this.isBroker = isBroker;
    NodeProcess previous = takeIdle();
    uses = previous == null ? 1 : previous.uses + 1;
    if (Runner.request.reusesProcesses()) {
      process = previous == null ? spawn(launcherProperties()) : previous.process;
      process.outputWriter().append(properties + "\t" + kafkaOptions() + "\n").flush();
    } else {
      process = spawn(properties);
    }
    Background.run(() -> follow(log));
  }

  private NodeProcess takeIdle() {
    synchronized (IDLE) {
      for (NodeProcess idle : List.copyOf(IDLE)) {
        boolean isUsable =
            idle.process.isAlive() && idle.uses < USES_MAX && idle.command.equals(command);
        if (isUsable && idle.isBroker != isBroker) continue;
        IDLE.remove(idle);
        if (isUsable) return idle;
        idle.process.destroyForcibly();
      }
      return null;
    }
  }

  /** The launcher permits writes only below the log directories that it finds in this file. */
  private static Path launcherProperties() throws IOException {
    Path file = Files.createTempFile("launcher", ".properties");
    return Files.writeString(file, "log.dirs=" + file.getParent());
  }

  private Process spawn(Path properties) throws IOException {
    var builder = new ProcessBuilder(new ArrayList<>(command));
    builder.command().add(properties.toString());
    builder.environment().keySet().removeIf(name -> name.startsWith("KAFKA_"));
    builder.environment().put("KAFKA_OPTS", kafkaOptions());
    builder.environment().put("KRB5RCACHEDIR", System.getProperty("java.io.tmpdir"));
    return builder.redirectErrorStream(true).start();
  }

  private static String kafkaOptions() {
    return Stream.of("java.security.auth.login.config", "java.security.krb5.conf")
        .filter(key -> new File(System.getProperty(key, "")).isFile())
        .map(key -> "-D" + key + "=" + System.getProperty(key))
        .collect(Collectors.joining(" "));
  }

  private void follow(StringBuffer log) throws IOException {
    try {
      for (String line; (line = process.inputReader().readLine()) != null; ) {
        if (line.equals(IDLE_LINE)) {
          release();
          return;
        }
        log.append(line + "\n");
        if (READY_LINE.matcher(line).find()) ready.complete(true);
      }
      int status = process.waitFor();
      hasCrashed = ready.isDone() && !isKilled && (status != 0 || !isStopping);
    } catch (InterruptedException error) {
      throw new IllegalStateException(error);
    } finally {
      stopped.countDown();
      ready.complete(false);
    }
  }

  private synchronized void release() {
    synchronized (IDLE) {
      if (!isKilled) IDLE.add(0, this);
    }
    stopped.countDown();
  }

  boolean isRunning() {
    return stopped.getCount() > 0;
  }

  boolean hasCrashed() {
    return hasCrashed;
  }

  /** Sends SIGTERM once: a second one would abort the shutdown. */
  synchronized void beginShutdown() {
    if (isStopping || !isRunning()) return;
    isStopping = true;
    // Process.destroy would also close the output.
    process.toHandle().destroy();
  }

  /** Returns false if it had to kill the process. */
  boolean awaitOrKill(Duration timeout) {
    try {
      if (stopped.await(timeout.toMillis(), TimeUnit.MILLISECONDS)) return true;
      kill();
      stopped.await();
    } catch (InterruptedException testTimeout) {
      kill();
      Thread.currentThread().interrupt();
    }
    return false;
  }

  private synchronized void kill() {
    isKilled = true;
    if (isRunning()) process.toHandle().destroyForcibly();
  }
}
