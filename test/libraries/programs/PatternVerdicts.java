// Reads a pattern and strings per line, in Base64 and separated by commas. Prints 1 or 0 for each
// string, or "invalid".

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

public class PatternVerdicts {
  public static void main(String[] args) {
    new BufferedReader(new InputStreamReader(System.in)).lines()
        .forEach(line -> System.out.println(verdict(line.split(",", -1))));
  }

  static String verdict(String[] fields) {
    try {
      var pattern = Pattern.compile(decode(fields[0]));
      var result = new StringBuilder();
      for (int i = 1; i < fields.length; i++) {
        result.append(pattern.matcher(decode(fields[i])).matches() ? 1 : 0);
      }
      return result.toString();
    } catch (PatternSyntaxException error) {
      return "invalid";
    }
  }

  static String decode(String field) {
    return new String(Base64.getDecoder().decode(field), StandardCharsets.UTF_8);
  }
}
