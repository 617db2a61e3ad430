// Tests that need data, a program or a platform that a plain clone does not provide.

/** Starts an output line that names a missing requirement. The test runner collects these. */
export const NEEDS_PREFIX = "needs: ";

type Register<Handler> = (name: string, handler: Handler) => void;

interface Suite<Handler> extends Register<Handler> {
  readonly skip: Register<Handler>;
}

/** Returns `test`, or a substitute that counts each test as skipped and prints `requirement`. */
export function requiring<Handler>(
  test: Suite<Handler>,
  isAvailable: boolean,
  requirement: string,
): Register<Handler> {
  if (isAvailable) return test;
  return (name, handler) => {
    console.log(`${NEEDS_PREFIX}${requirement}`);
    test.skip(name, handler);
  };
}
