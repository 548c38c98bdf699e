/** Writes `TESTS.txt` of a release folder: which of the long tests have passed on the release's code, and which have not. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Checkout } from '#scripts/quality/checkout.ts';
import { imageTestsOf, KINDS } from '#scripts/quality/image-suites.ts';
import { type Result, ResultTable } from '#scripts/quality/result-table.ts';
import { suitesOf } from '#scripts/quality/stages.ts';
import { filesOf, keyOf } from '#scripts/quality/suites.ts';
import type { Building } from './parts.ts';

export interface ReportedTest {
  /** The stage and the file. */
  readonly name: string;
  /** The test's recorded result; undefined if it has not run on these inputs. */
  readonly result: Result | undefined;
}

export function writeTestReport({ root, folder, version }: Building): void {
  // The tests run the executables in dist/, where packing for npm has left others.
  execFileSync(process.execPath, ['scripts/build.ts'], { cwd: root, stdio: ['ignore', 2, 2] });
  const checkout = new Checkout(root);
  const table = new ResultTable();
  const tests = [
    ...Object.entries(suitesOf(checkout, true)).flatMap(([stage, suite]) =>
      filesOf(root, suite).map((file) => ({ stage, suite, file })),
    ),
    ...imageTestsOf(checkout, KINDS).map(({ suite, file }) => ({ stage: 'images', suite, file })),
  ];
  const reported = tests.map(({ stage, suite, file }) => ({
    name: `${stage}: ${file}`,
    result: table.latest(file, keyOf(checkout, suite, file)),
  }));
  const sums = readFileSync(join(root, 'dist', 'SHA256SUMS'), 'utf8');
  writeFileSync(join(folder, 'TESTS.txt'), testReport(version, sums, reported));
}

export function testReport(version: string, sums: string, tests: readonly ReportedTest[]): string {
  const section = (title: string, isPassed: boolean | undefined): string => {
    const lines = tests
      .filter(({ result }) => result?.isPassed === isPassed)
      .map(({ name, result }) => (result === undefined ? `  ${name}` : `  ${name} (${result.at.slice(0, 10)})`));
    return [`${title}: ${lines.length} of ${tests.length} files`, ...lines].join('\n');
  };
  const paragraphs = [
    `The results of npm run test:all and npm run test:images for roboNet ${version}.`,
    `A result counts only if the test ran on this release's source. The tests use a build of that source without the publisher's
address and keys, and with faster compression. npm run build reproduces it:`,
    sums.trimEnd(),
    section('Failed', false),
    section('Not run', undefined),
    section('Passed', true),
  ];
  return `${paragraphs.join('\n\n')}\n`;
}
