// How our own modules are found and read, in every thread of a program: by the shortest way. An
// import names its file, so nobody has to look what lies there. Node would, for each of several
// thousand that a node has. Node's own need no search either. All others go Node's way; without
// this file, so do these.

import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";

const OWN = "@odradek/";
/** In the path of an installed package, which has what was made of the sources. */
const INSTALLED = `/${OWN}`;

/**
 * By the name of a package: the module that it exports. The others lie beside it.
 * @type {Map<string, string>}
 */
const packages = new Map();

registerHooks({
  resolve(specifier, context, next) {
    if (specifier.startsWith("node:")) {
      return { url: specifier, format: "builtin", shortCircuit: true };
    }
    const from = context.parentURL ?? "";
    if (specifier.startsWith(".")) {
      const isOwn = specifier.endsWith(".ts") ||
        (specifier.endsWith(".js") && from.includes(INSTALLED));
      return isOwn ? found(new URL(specifier, from).href) : next(specifier, context);
    }
    if (!specifier.startsWith(OWN)) return next(specifier, context);
    const end = specifier.indexOf("/", OWN.length);
    const name = end < 0 ? specifier : specifier.slice(0, end);
    // This package exports no main module.
    if (name === `${OWN}cli`) return next(specifier, context);
    let main = packages.get(name);
    if (main === undefined) packages.set(name, main = next(name, context).url);
    if (end < 0) return found(main);
    const extension = main.slice(main.lastIndexOf("."));
    return found(new URL(`.${specifier.slice(end)}${extension}`, main).href);
  },
  load(url, context, next) {
    if (context.format !== "module-typescript") return next(url, context);
    const source = readFileSync(new URL(url), "utf8");
    return { format: context.format, source, shortCircuit: true };
  },
});

/** @param {string} url */
function found(url) {
  const format = url.endsWith(".ts") ? "module-typescript" : "module";
  return { url, format, shortCircuit: true };
}
