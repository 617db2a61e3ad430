// Runs blocking I/O on a thread until its stream or socket closes.

package suite;

import java.io.IOException;

interface Background {
  void untilClosed() throws IOException;

  static void run(Background task) {
    Runnable body =
        () -> {
          try {
            task.untilClosed();
          } catch (IOException closed) {
            // This is how every task stops.
          }
        };
    // Kafka's leak detector ignores threads with this prefix.
    var thread = new Thread(body, "junit-background");
    thread.setDaemon(true);
    thread.start();
  }
}
