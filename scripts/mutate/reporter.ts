/** Prints the events of a vitest run in the sandbox, one JSON line each. */
import type { Reporter, TestCase, TestModule } from 'vitest/node';
import { EVENT_PREFIX, type RunEvent, type TestResult } from './protocol.ts';

function emit(event: RunEvent): void {
  process.stdout.write(`\n${EVENT_PREFIX}${JSON.stringify(event)}\n`);
}

/**
 * Formats a test's error, with the assertion's actual value in full. The message shortens that value, which may name a
 * TypeError.
 */
function describeError(error: { readonly name?: string; readonly message: string; readonly actual?: unknown }): string {
  const actual = typeof error.actual === 'string' ? `\n${error.actual}` : '';
  return `${error.name ?? 'Error'}: ${error.message}${actual}`;
}

function resultOf(test: TestCase): TestResult {
  return {
    name: test.fullName,
    ms: Math.round(test.diagnostic()?.duration ?? 0),
    fired: test.meta().fired ?? [],
    errors: (test.result().errors ?? []).map(describeError),
  };
}

export default class TrialReporter implements Reporter {
  onTestModuleQueued(module: TestModule): void {
    emit({ kind: 'started', path: module.relativeModuleId });
  }

  onTestCaseResult({ module }: TestCase): void {
    emit({ kind: 'progress', path: module.relativeModuleId });
  }

  onTestModuleEnd(module: TestModule): void {
    const tests = [...module.children.allTests()].filter((test) => test.result().state !== 'skipped').map(resultOf);
    const testsMs = tests.reduce((sum, { ms }) => sum + ms, 0);
    const outside: TestResult = {
      name: '',
      ms: Math.max(0, Math.round(module.diagnostic().duration - testsMs)),
      fired: module.meta().fired ?? [],
      errors: [module, ...module.children.allSuites()].flatMap((suite) => suite.errors()).map(describeError),
    };
    emit({ kind: 'ended', path: module.relativeModuleId, results: [outside, ...tests] });
  }
}
