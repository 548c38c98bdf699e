/** Vitest prints errors when a whole run ends, which can be an hour later. This reporter prints a file's errors when the file ends. */
import type { Reporter, TestModule } from 'vitest/node';

export default class FailureReporter implements Reporter {
  onTestModuleEnd(file: TestModule): void {
    const results = [
      { name: '', errors: file.errors() },
      ...file.children.allSuites().map((suite) => ({ name: suite.fullName, errors: suite.errors() })),
      ...file.children.allTests('failed').map((test) => ({ name: test.fullName, errors: test.result().errors ?? [] })),
    ];
    for (const { name, errors } of results)
      for (const { message, stack = message, diff = '' } of errors)
        process.stdout.write(`FAILED ${file.relativeModuleId} ${name}\n${stack}\n${diff}\n`);
  }
}
