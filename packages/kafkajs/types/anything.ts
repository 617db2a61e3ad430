// What kafkajs leaves open: programs read from it what they know to be there.

/** Equivalent to `any`. */
export type Anything = ReturnType<typeof JSON.parse>;
