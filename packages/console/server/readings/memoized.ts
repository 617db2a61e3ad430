// Results that are derived from cached readings, computed once for all requests that share them.

interface Memo<Result> {
  readonly others: readonly (WeakRef<object> | undefined)[];
  readonly result: Result;
}

/**
 * Remembers the last result for each `reading`, for as long as that is alive. It is reused while
 * the other arguments are the same objects. It must not refer to them, or it would keep them alive.
 */
export function memoized<Reading extends object, Others extends (object | undefined)[], Result>(
  derive: (reading: Reading, ...others: Others) => Result,
): typeof derive {
  const memos = new WeakMap<Reading, Memo<Result>>();
  return (reading, ...others) => {
    const memo = memos.get(reading);
    const isSame = (one: object | undefined, i: number): boolean =>
      one === undefined ? memo?.others[i] === undefined : memo?.others[i]?.deref() === one;
    if (memo !== undefined && others.every(isSame)) return memo.result;
    const result = derive(reading, ...others);
    memos.set(reading, { others: others.map((one) => one && new WeakRef(one)), result });
    return result;
  };
}
