// Checks wording and links: node scripts/check_prose.ts
void import("./launch/run.mjs").then(({ run }) => run("scripts/checks/prose/main.ts"));
