// Stands in for an object inside Kafka's server, whatever its class.

package suite;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.mockito.MockMakers;
import org.mockito.Mockito;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

interface Part {
  Object resultOf(Method method, Object[] args) throws Exception;

  static NotApplicable unsupported(Method method) {
    return new NotApplicable(method.getDeclaringClass().getSimpleName() + "." + method.getName());
  }

  /** An instance of `type` whose methods all call `resultOf`. */
  default <T> T as(Class<T> type) {
    var settings =
        Mockito.withSettings()
            .stubOnly()
            .mockMaker(
                Modifier.isFinal(type.getModifiers()) ? MockMakers.INLINE : MockMakers.SUBCLASS)
            .defaultAnswer(call -> call(call.getMethod(), call.getRawArguments()));
    return Mockito.mock(type, settings);
  }

  /** Converts the result to a Scala type if the signature has one, which depends on the release. */
  default Object call(Method method, Object[] args) throws Exception {
    if (method.getName().equals("toString")) return toString();
    Object result = resultOf(method, args);
    if (!method.getReturnType().getName().startsWith("scala.")) return result;
    if (result instanceof Optional<?> optional) return Option.apply(optional.orElse(null));
    if (result instanceof Set<?> set) return CollectionConverters.asScala(set).toSet();
    if (result instanceof List<?> list) return CollectionConverters.asScala(list).toList();
    return result;
  }
}
