/** The times that the LAN tests record, measured one test file at a time. */
import { spawnSync } from 'node:child_process';
import { renderTable } from '#core/terminal/table.ts';
import { type Measurement, readReport } from '#test/lan/lab/report.ts';

/**
 * Runs the LAN tests, and returns the times that they record. `files` filters the test files by name; an empty list
 * runs all.
 */
export function runUseCases(files: readonly string[]): readonly Measurement[] {
  const vitest = [
    process.execPath,
    'node_modules/vitest/vitest.mjs',
    'run',
    '--project',
    'lan*',
    '--no-file-parallelism',
    ...files,
  ];
  const { status } = spawnSync(process.execPath, ['scripts/lab-shell.ts', '--', ...vitest], {
    stdio: ['ignore', 2, 2],
  });
  if (status !== 0) throw new Error('a use case failed; its output is above');
  return readReport();
}

export function useCaseTable(rows: readonly Measurement[]): string {
  const lines = renderTable(
    [
      { heading: 'use case' },
      { heading: 'what' },
      { heading: 'measured', align: 'right' },
      { heading: 'target', align: 'right' },
      { heading: '' },
    ],
    rows.map(({ useCase, what, measuredMs, promisedMs }) => [
      useCase,
      what,
      measuredMs.toFixed(0),
      String(promisedMs ?? ''),
      measuredMs > (promisedMs ?? Infinity) ? 'MISSED' : '',
    ]),
  );
  return `\nUse cases on the virtual LAN, in ms unless stated\n\n${lines.join('\n')}\n`;
}
