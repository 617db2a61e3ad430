// npm test [-- PATTERN …]: the static checks and the fast suites, or the suites whose path contains
// a pattern. `npm run test:full` passes --slow, which selects the slow suites instead.
// Ends with `N passed, N failed`.
void import("./launch/run.mjs").then(({ run }) => run("scripts/tests/main.ts"));
