/**
 * A vitest reporter that announces the end of each test file at once, on standard output. Vitest's own reporters list errors and write their
 * JSON when the whole run ends, which can be an hour later, and never happens if the run is killed.
 */
import type { Reporter, TestModule } from 'vitest/node';
import { type FileEnd, fileEndLine } from './file-end.ts';
import { recap } from './tally.ts';

export default class FileReporter implements Reporter {
  onTestModuleEnd(file: TestModule): void {
    const results = [
      { name: '', errors: file.errors() },
      ...file.children.allSuites().map((suite) => ({ name: suite.fullName, errors: suite.errors() })),
      ...file.children.allTests('failed').map((test) => ({ name: test.fullName, errors: test.result().errors ?? [] })),
    ];
    const failures: string[] = [];
    for (const { name, errors } of results) {
      for (const { message, stack = message, diff = '' } of errors) {
        process.stdout.write(`FAILED ${file.relativeModuleId} ${name}\n${stack}\n${diff}\n`);
        failures.push(recap(`${file.relativeModuleId} > ${name}`, `${stack}\n${diff}`));
      }
    }
    const count = (state: 'passed' | 'failed' | 'skipped'): number => [...file.children.allTests(state)].length;
    // A file can fail without a failed test: in an import, or in a hook.
    const isFailed = file.state() === 'failed' || failures.length > 0;
    const end: FileEnd = {
      file: file.relativeModuleId,
      tally: {
        passed: count('passed'),
        failed: Math.max(count('failed'), isFailed ? 1 : 0),
        skipped: count('skipped'),
      },
      failures,
      skips: [...file.children.allTests('skipped')].map((test) => `${file.relativeModuleId} > ${test.fullName}`),
      ms: Math.round(file.diagnostic().duration),
    };
    process.stdout.write(`\n${fileEndLine(end)}\n`);
  }
}
