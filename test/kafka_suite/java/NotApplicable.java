// Thrown when a test needs Kafka's internals or a Java plugin.

package suite;

final class NotApplicable extends Error {
  /** The first one of the running test, which is skipped even if it catches the error. */
  static volatile NotApplicable first;

  NotApplicable(String need) {
    super(need);
    if (first == null) first = this;
  }
}
