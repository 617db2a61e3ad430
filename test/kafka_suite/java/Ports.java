// Allocates ports below the ephemeral range. The JVM has its own network namespace, so all are
// free.

package suite;

final class Ports {
  private static final int FIRST = 13_000;
  private static final int COUNT = 19_000;
  private static int allocated;

  /** Cycles through all ports, so that a leaked client does not reach a later test's node. */
  static synchronized int next() {
    return FIRST + allocated++ % COUNT;
  }
}
