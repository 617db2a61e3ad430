// How many replicas a reactor opens or closes concurrently.

/** At startup and shutdown. More would only wait for the disk. */
export const OPENING_MAX = 32;
/** While serving clients. The threads that do the work take CPU time from the reactors. */
export const MAKING_MAX = 3;
