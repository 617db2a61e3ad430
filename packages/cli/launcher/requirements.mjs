// What Odradek requires of Node.js and of the OS. An older Node.js must be able to load this file.

/** A later version is rejected too: a node calls the OpenSSL, zlib and zstd inside Node.js. */
export const NODE_MAJOR = 26;

export const NO_NODE_ON_WINDOWS =
  "A node that stores data does not run natively on Windows.\n" +
  "For an in-memory broker, run `npx odradek throwaway --port 9092`.\n" +
  "For a full node, use WSL 2 (`wsl --install`), or `docker compose up` in a clone.";

/**
 * Exits with a one-line error unless the running Node.js can run Odradek.
 * @param {{ isSource: boolean }} code `isSource`: it is the TypeScript of a clone
 */
export function requireNode({ isSource }) {
  const { execPath, features, versions } = process;
  if (Number.parseInt(versions.node, 10) !== NODE_MAJOR) {
    exitWith(`Node.js ${NODE_MAJOR} is required, but ${execPath} is ${versions.node}`);
  }
  if (isSource && !features.typescript) {
    exitWith(`a clone requires TypeScript support, which ${execPath} lacks or has turned off`);
  }
}

/** @param {string} problem */
function exitWith(problem) {
  const remedy = `put Node.js ${NODE_MAJOR} from https://nodejs.org first on PATH`;
  console.error(`odradek: ${problem}: ${remedy}`);
  process.exit(1);
}
