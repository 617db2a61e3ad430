// A scenario case in which Odradek deliberately responds differently from Kafka.

export interface DifferentCase {
  /** The path of the scenario, without its suffix. */
  readonly scenario: string;
  readonly case: string;
  readonly because: string;
  /** For recorded scenarios: every difference from Kafka's responses, as the replay reports it. */
  readonly differences?: readonly string[];
}
