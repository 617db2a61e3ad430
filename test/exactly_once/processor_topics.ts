// What the killed processors and their checker share.

import { json, topic } from "@odradek/client";

export const GROUP = "processors";
export const INPUT = topic("numbers", { value: json<number>() });
export const OUTPUTS = ["left", "right"].map((name) => topic(name, { value: json<number>() }));
export const DEAD_LETTERS = topic("numbers.dead", { value: json<number>() });

export function isPoison(number: number): boolean {
  return number % 100 === 0;
}
