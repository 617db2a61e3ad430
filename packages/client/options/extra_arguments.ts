// JavaScript drops an argument that a method does not declare. Options for a method that has none,
// as in `deleteTopics(names, { validateOnly: true })`, must be an error like any unknown option.

import { Fault } from "@odradek/base";

type Method = (this: unknown, ...args: unknown[]) => Promise<unknown>;

/** The methods must return promises, and have no rest parameters or default values. */
export function rejectExtraArguments({ prototype }: { readonly prototype: object }): void {
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
    if (name === "constructor") continue;
    const method: Method = value;
    const checked: Method = function (...args) {
      const isExtra = (one: unknown, index: number): boolean =>
        index >= method.length && one !== undefined;
      if (!args.some(isExtra)) return method.apply(this, args);
      const message = `${name}() has no argument ${args.findIndex(isExtra) + 1}: remove it`;
      return Promise.reject(new Fault("configuration", message));
    };
    Object.defineProperty(prototype, name, { value: checked });
  }
}
