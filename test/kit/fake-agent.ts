/** An agent's API with the answers of a test behind it, and the real command line in front. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { documentFault } from '#agent/api/documents.ts';
import type { ApiMethod } from '#agent/api/protocol.ts';
import { type ApiHandlers, serveApi } from '#agent/api/server.ts';
import { robonetProgram } from '#agent/program.ts';
import { Fault } from '#core/errors/fault.ts';
import { runProgram } from '#core/node/command-line/run.ts';

/** What a run printed. */
export interface Printed {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface FakeAgent {
  /** What was asked of it, in order. */
  readonly calls: (readonly [ApiMethod, unknown])[];
  readonly folder: string;
  /** Run `robonet` with these words; every document it prints must be as docs/JSON.md says. */
  robonet(words: readonly string[], signal?: AbortSignal): Promise<Printed>;
  stop(): Promise<void>;
}

/** Methods without an answer are refused. */
export async function startFakeAgent(answers: Partial<ApiHandlers>): Promise<FakeAgent> {
  const folder = mkdtempSync(join(tmpdir(), 'fake-agent-'));
  const path = join(folder, 'agent.sock');
  const calls: (readonly [ApiMethod, unknown])[] = [];
  const handlers = new Proxy(answers, {
    get: (target, method: ApiMethod) => (request: never) => {
      calls.push([method, request]);
      const answer = target[method];
      if (answer === undefined) throw new Fault('RN-AGENT-009', `the test has no answer to ${method}`);
      return answer(request);
    },
  }) as ApiHandlers;
  const events = { recentEvents: () => [], onEvent: () => () => undefined };
  const server = await serveApi({ path, handlers, events, onProblem: () => undefined });
  return {
    calls,
    folder,
    robonet: async (words, signal = new AbortController().signal) => {
      const [out, err]: [Buffer[], Buffer[]] = [[], []]; // joined as bytes: a character may come in two pieces
      const argv = ['--socket', path, ...words];
      const code = await runProgram(robonetProgram, {
        argv,
        env: {},
        stdout: { write: (text) => out.push(Buffer.from(text as string)) },
        stderr: { write: (text) => err.push(Buffer.from(text as string)) },
        signal,
      });
      const printed = Buffer.concat(out).toString();
      for (const line of words.includes('--json') ? printed.split('\n').filter((text) => text !== '') : []) {
        const fault = documentFault(JSON.parse(line));
        if (fault !== undefined) throw new Error(`${line}\n${fault}`);
      }
      return { code, out: printed, err: Buffer.concat(err).toString() };
    },
    stop: async () => {
      await server.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
