// Lets a test continue after an assertion that fails only because of a message's text, so that its
// later assertions run. The test's outcome is then "wording", and ../exceptions.ts compares
// Odradek's messages with the expected ones.

package suite;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.regex.Pattern;
import net.bytebuddy.asm.Advice;
import scala.jdk.javaapi.CollectionConverters;

public final class Wording {
  /** The differences in the running test. */
  static final List<String> DIFFERENCES = new CopyOnWriteArrayList<>();

  /** Odradek's differing messages, each after the line number of its assertion. */
  static final Set<String> MESSAGES = new CopyOnWriteArraySet<>();

  /** A message field in the string form of a response. */
  private static final Pattern MESSAGE_FIELD =
      Pattern.compile("([eE]rrorMessage|statusDetail)=(null|'.*?'(?=, \\w+=|\\)))");

  /** Three or more words, unlike a name, a value or a row of a table. */
  private static final Pattern PHRASE = Pattern.compile("[^\t]*[a-z]:? \\S+ \\S[^\t]*");

  public static final class NotEqual {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(@Advice.Argument(0) Object expected, @Advice.Argument(1) Object actual) {
      return tolerate(expected, actual);
    }
  }

  public static final class NotEqualInJUnit4 {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean enter(@Advice.Argument(1) Object expected, @Advice.Argument(2) Object actual) {
      return tolerate(expected, actual);
    }
  }

  /** Records the difference and returns true if only a message differs. */
  public static boolean tolerate(Object expected, Object actual) {
    if (!isWording(expected, actual)) return false;
    DIFFERENCES.add("expected <" + expected + "> but was <" + actual + ">");
    int line =
        Arrays.stream(new Throwable().getStackTrace())
            .filter(frame -> frame.getClassName().matches(".*kafka.*Test.*"))
            .mapToInt(StackTraceElement::getLineNumber)
            .findFirst()
            .orElse(0);
    for (String message : actual instanceof String text ? List.of(text) : messagesIn(actual)) {
      // A tool prints a stack trace, whose root cause has the message.
      String cause = message.replaceFirst("(?s).*\nCaused by: [a-z.]*", "");
      MESSAGES.add(line + ": " + cause.replaceAll("\\s+", " ").strip());
    }
    return true;
  }

  private static boolean isWording(Object expected, Object actual) {
    if (expected instanceof String text) {
      return PHRASE.matcher(text).matches() && actual instanceof String other && !other.isBlank();
    }
    return messagesIn(actual).size() >= Math.max(1, messagesIn(expected).size())
        && !String.valueOf(expected).equals(String.valueOf(actual))
        && withoutMessages(expected).equals(withoutMessages(actual));
  }

  private static List<String> messagesIn(Object response) {
    return MESSAGE_FIELD
        .matcher(String.valueOf(response))
        .results()
        .map(field -> field.group(2))
        .filter(quoted -> !quoted.matches("null|''"))
        .map(quoted -> quoted.substring(1, quoted.length() - 1))
        .sorted()
        .toList();
  }

  private static String withoutMessages(Object value) {
    if (value instanceof scala.collection.Set<?> set)
      return withoutMessages(CollectionConverters.asJava(set));
    if (value instanceof Set<?> set)
      return set.stream().map(Wording::withoutMessages).sorted().toList().toString();
    return MESSAGE_FIELD.matcher(String.valueOf(value)).replaceAll("");
  }

  // TextAssertions substitutes these for the methods of String.

  public static boolean equals(String actual, Object expected) {
    return actual.equals(expected) || tolerate(expected, actual);
  }

  public static boolean contains(String actual, CharSequence expected) {
    return actual.contains(expected) || tolerate(expected, actual);
  }

  public static boolean startsWith(String actual, String expected) {
    return actual.startsWith(expected) || tolerate(expected, actual);
  }

  public static boolean endsWith(String actual, String expected) {
    return actual.endsWith(expected) || tolerate(expected, actual);
  }
}
