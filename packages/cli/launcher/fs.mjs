// The launcher's file functions. An import of node:fs would evaluate its lazy exports, which loads
// streams and the promise API before every command.

import { createRequire } from "node:module";

/** @type {typeof import("node:fs")} */
const fs = createRequire(import.meta.url)("node:fs");

export const { closeSync, constants, existsSync, fstatSync, mkdirSync, openSync } = fs;
export const { accessSync, readdirSync, readFileSync, readSync, realpathSync, statSync } = fs;
