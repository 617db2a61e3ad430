// In what our nodes mean to be told of otherwise than Kafka's.

export interface Difference {
  readonly because: string;
  /** Names of texts. */
  readonly of: RegExp;
  /** What there is in Kafka's text, and what stands in ours instead. */
  readonly from: RegExp;
  readonly to: string;
}

const NEWER = "our nodes know the features of Kafka 4.4, and the Kafka beside them is 4.3";

export const DIFFERENCES: readonly Difference[] = [
  {
    because: NEWER,
    of: /^(?:its )?features\b/,
    from: /4\.3-IV0 {10}FinalizedVersionLevel/g,
    to: "UNKNOWN 33       FinalizedVersionLevel",
  },
  {
    because: NEWER,
    of: /^(?:its )?features\b/,
    from: /(share\.version .*SupportedMaxVersion: )1/g,
    to: "$12",
  },
  {
    because: NEWER,
    of: /^a level that is not there$/,
    from: /versions 7-30/g,
    to: "versions 7-33",
  },
  {
    because: "we warn of partitions whose only replica is on the broker",
    of: /^3 is unregistered$/,
    from: /--- stderr\n/g,
    to: "$&Warning: broker 3 has the only replica of single-0. These partitions are offline " +
      "until it starts again with its data; if that is lost, delete and recreate their topics.\n",
  },
  {
    because: "our words say the same",
    of: /^unclean, without a replica$/,
    from: /Eligible topic partition leaders are not available\./g,
    to: "No replica is currently eligible to be leader",
  },
];
