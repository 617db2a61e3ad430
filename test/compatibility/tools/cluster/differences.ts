// In what our nodes mean to be told of otherwise than Kafka's.

export interface Difference {
  readonly because: string;
  /** Names of texts. */
  readonly of: RegExp;
  /** What there is in Kafka's text, and what stands in ours instead. */
  readonly from: RegExp;
  readonly to: string;
}

export const DIFFERENCES: readonly Difference[] = [
  {
    because: "our words say the same",
    of: /^unclean, without a replica$/,
    from: /Eligible topic partition leaders are not available\./g,
    to: "No replica is currently eligible to be leader",
  },
];
