/** An agent's API with the answers of a test behind it, and the real command line in front. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serveApi } from '#agent/api/server.ts';
import { features } from '#agent/features.ts';
import type { ApiHandlers, ApiMethod, ApiRouter } from '#agent/platform/contract/contract.ts';
import { findDeclaration } from '#agent/runtime/declarations.ts';
import { Fault } from '#core/errors/fault.ts';
import { type Printed, runRobonet } from './command-line.ts';

export interface FakeAgent {
  /** What was asked of it, in order. */
  readonly calls: (readonly [ApiMethod, unknown])[];
  readonly folder: string;
  /** Run `robonet` with these words; every document it prints must be as docs/reference/json.md says. */
  robonet(words: readonly string[], signal?: AbortSignal): Promise<Printed>;
  stop(): Promise<void>;
}

/** A mesh without operators, in which every high-risk command passes its checks. */
const DEFAULTS: Partial<ApiHandlers> = {
  'approvals.all-dependants': () => [],
  'approvals.denials': () => [],
  'approvals.losses': () => ({ losses: [] }),
  'approvals.operators': () => [],
  'approvals.preview': () => ({ what: '', needed: 1, voters: 1, needsPerson: false, waitingFor: null }),
  'status.difference': () => ({ consequences: [], dependants: [], adopted: [] }),
  // The client then computes the plan from the test's answers.
  'changes.plan': () => Promise.reject(new Fault('RN-AGENT-008', 'no method plans the change')),
};

/** Every client is the user of the node's socket. */
export const fakeAuthority = { ofClient: () => ({ kind: 'node', name: 'test', node: 'test', role: 'local' }) as const };

/** The real contracts in front of a test's handlers. Methods without a handler are refused. */
export function fakeRouter(handlers: Partial<ApiHandlers>, calls: (readonly [string, unknown])[] = []): ApiRouter {
  return async (method) => {
    const declared = await findDeclaration(features, 'api', method);
    return (
      declared && {
        spec: declared.spec,
        invoke: async (input, context) => {
          calls.push([method, input]);
          const handler = handlers[method as ApiMethod] ?? DEFAULTS[method as ApiMethod];
          if (handler === undefined) throw new Fault('RN-AGENT-009', `the test has no answer to ${method}`);
          return handler(input as never, context);
        },
      }
    );
  };
}

export async function startFakeAgent(answers: Partial<ApiHandlers>): Promise<FakeAgent> {
  const folder = mkdtempSync(join(tmpdir(), 'fake-agent-'));
  const path = join(folder, 'agent.sock');
  const calls: (readonly [ApiMethod, unknown])[] = [];
  const events = { recentEvents: () => [], onEvent: () => () => undefined };
  const server = await serveApi({
    path,
    route: fakeRouter(answers, calls),
    authority: fakeAuthority,
    events,
    onProblem: () => undefined,
  });
  return {
    calls,
    folder,
    robonet: (words, signal) => runRobonet(path, words, signal, { HOME: folder }),
    stop: async () => {
      await server.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
