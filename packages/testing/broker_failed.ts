// What a test is told when its broker has failed: a broker must not end the process of a test.

/** The test broker hit an internal error, so the test says nothing about the client. */
export class BrokerFailed extends Error {
  override readonly name = "BrokerFailed";

  constructor(cause: unknown) {
    const why = cause instanceof Error ? cause.message : String(cause);
    super(`The test broker failed: ${why}`, { cause });
  }
}

/** Keeps the first failure of a broker, and says when there is one. */
export class BrokerFailure {
  #cause: { readonly thrown: unknown } | undefined;
  readonly #failed: (error: BrokerFailed) => void;

  /** `failed`: called once. */
  constructor(failed: (error: BrokerFailed) => void) {
    this.#failed = failed;
  }

  readonly report = (thrown: unknown): void => {
    if (this.#cause !== undefined) return;
    this.#cause = { thrown };
    this.#failed(new BrokerFailed(thrown));
  };

  /** Runs a callback from the runtime, which has no caller to throw to. */
  guard<Arguments extends unknown[]>(
    run: (...given: Arguments) => void,
  ): (...given: Arguments) => void {
    return (...given) => {
      try {
        run(...given);
      } catch (error) {
        this.report(error);
      }
    };
  }

  /** Throws BrokerFailed if the broker has failed. */
  check(): void {
    if (this.#cause !== undefined) throw new BrokerFailed(this.#cause.thrown);
  }
}
