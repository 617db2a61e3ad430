// The metrics of moves of partitions between reactors.

export interface BalancerTotals {
  readonly partitionMoves: number;
  /** Attempts that left a partition where it was, because it was busy or unhealthy. */
  readonly postponedMoves: number;
  /** 1 while the partitions are gathered on reactor 0. */
  readonly gatheredLayouts: number;
  readonly failedReactorStarts: number;
}

export const NO_BALANCER: BalancerTotals = {
  partitionMoves: 0,
  postponedMoves: 0,
  gatheredLayouts: 0,
  failedReactorStarts: 0,
};
