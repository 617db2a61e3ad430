// The compressed size of all files that a browser loads for the page, which has no lazy parts.

import { launchBrowser, openTab, visit } from "../../console/browser.ts";
import { type MeasurementRun, startMeasuredNode } from "./single_node.ts";

const TARGET_BYTES = 120_000;

export async function measureSize({ report }: MeasurementRun): Promise<void> {
  await using measured = await startMeasuredNode();
  await using browser = await launchBrowser();
  const { page } = await openTab(browser, measured.url);
  await visit(page, "/topics");
  const sizes = await page.evaluate(() =>
    (performance.getEntries() as PerformanceResourceTiming[])
      .filter(({ name, encodedBodySize }) => encodedBodySize > 0 && !name.includes("/api/"))
      .map(({ encodedBodySize }) => encodedBodySize),
  );
  const bytes = sizes.reduce((sum, one) => sum + one, 0);
  report(`page: ${bytes} bytes with gzip, in ${sizes.length} files`, bytes <= TARGET_BYTES);
}
