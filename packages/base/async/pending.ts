// A result that arrives later, for the path of frequent requests. Unlike a promise, it has one
// listener, which is an existing object and is called at once: a request passes all its layers in
// one call, without a microtask or a closure for each. Any other code can simply await it.

/** Receives the result of a `PendingResult` or a promise. Its methods must not throw. */
export interface ResultListener<T> {
  settled(value: T): void;
  failed(error: unknown): void;
}

export type Later<T> = Promise<T> | PendingResult<T>;
export type Eventual<T> = T | Later<T>;

export class PendingResult<T> implements PromiseLike<T> {
  #listener: ResultListener<T> | undefined;
  #state: "pending" | "resolved" | "rejected" = "pending";
  /** The value or the error, if it has arrived before the listener. */
  #result: unknown;
  #promise: Promise<T> | undefined;

  /** It may be called once, and not together with `then`. */
  listen(listener: ResultListener<T>): void {
    if (this.#state === "pending") this.#listener = listener;
    else if (this.#state === "resolved") listener.settled(this.#result as T);
    else listener.failed(this.#result);
  }

  resolve(value: Eventual<T>): void {
    if (isLater(value)) {
      const settled = (adopted: T): void => this.resolve(adopted);
      return whenSettled(value, { settled, failed: (error) => this.reject(error) });
    }
    if (this.#state !== "pending") return;
    this.#state = "resolved";
    if (this.#listener === undefined) this.#result = value;
    else this.#listener.settled(value);
  }

  reject(error: unknown): void {
    if (this.#state !== "pending") return;
    this.#state = "rejected";
    if (this.#listener === undefined) this.#result = error;
    else this.#listener.failed(error);
  }

  // biome-ignore lint/suspicious/noThenProperty: it is meant to be awaited
  then<A = T, B = never>(
    resolved?: ((value: T) => A | PromiseLike<A>) | null,
    rejected?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.#promise ??= new Promise<T>((settled, failed) => this.listen({ settled, failed }));
    return this.#promise.then(resolved, rejected);
  }
}

export function isLater<T>(value: Eventual<T>): value is Later<T> {
  return value instanceof PendingResult || value instanceof Promise;
}

export function whenSettled<T>(later: Later<T>, listener: ResultListener<T>): void {
  if (later instanceof PendingResult) return later.listen(listener);
  later.then(
    (value) => listener.settled(value),
    (error: unknown) => listener.failed(error),
  );
}

/** The next step of a request. `state` carries what a closure would have captured. */
type Step<T, State, R> = (value: T, state: State) => Eventual<R>;

/** Runs `next` as soon as the value is there, which may be at once. An error skips it. */
export function andThen<T, State, R>(
  value: Eventual<T>,
  next: Step<T, State, R>,
  state: State,
): Eventual<R> {
  if (!isLater(value)) return next(value, state);
  const continuation = new Continuation(next, state);
  whenSettled(value, continuation);
  return continuation;
}

class Continuation<T, State, R> extends PendingResult<R> implements ResultListener<T> {
  readonly #next: Step<T, State, R>;
  readonly #state: State;

  constructor(next: Step<T, State, R>, state: State) {
    super();
    this.#next = next;
    this.#state = state;
  }

  settled(value: T): void {
    let result: Eventual<R>;
    try {
      result = this.#next(value, this.#state);
    } catch (error) {
      return this.reject(error);
    }
    this.resolve(result);
  }

  failed(error: unknown): void {
    this.reject(error);
  }
}
