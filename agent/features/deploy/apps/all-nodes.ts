/** `--all` of `robonet app exec` and `app cp`. */
import type { Readable } from 'node:stream';
import type { AgentClient } from '#agent/api/client.ts';
import { errors } from '#agent/features/deploy/services/public/errors.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import { forEachLimited } from '#agent/platform/control/concurrency.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

const NODES_AT_ONCE = 8;
/** The longest output line that is buffered whole. A longer line is printed in pieces. */
const LINE_CHARACTERS_MAX = 64 * 1_024;

/**
 * Runs `work`, which returns an exit code, for each node of the app, and returns the overall exit code. A failure on
 * one node does not stop the other nodes.
 */
export async function onAllNodes(
  { name, replicas }: { readonly name: string; readonly replicas: readonly { node: string; state?: string }[] },
  { output, signal }: VerbContext,
  work: (node: string) => Promise<number | undefined>,
): Promise<number> {
  if (replicas.length === 0) throw new Fault(errors.serviceUnhealthy, `${name} runs on no node`);
  const failed: { readonly node: string; readonly error: string }[] = [];
  await forEachLimited(replicas, NODES_AT_ONCE, async ({ node, state }) => {
    if (state === 'unreachable') return void failed.push({ node, error: 'it is unreachable' });
    try {
      const code = (await work(node)) ?? EXIT.ok;
      if (code !== EXIT.ok) failed.push({ node, error: `exit code ${String(code)}` });
    } catch (error) {
      // This node has refused the call before any other got it, and the command can ask for an approval.
      if (signal.aborted || !isFault(error) || error.lacking?.ticket !== undefined) throw error;
      failed.push({ node, error: error.message });
    }
  });
  output.document('app-nodes', { name, nodes: replicas.map(({ node }) => node), failed });
  for (const { node, error } of failed) output.complain(printable(`${node}: ${error}`));
  if (failed.length === 0) return EXIT.ok;
  return failed.length === replicas.length ? EXIT.failed : EXIT.partlyFailed;
}

/**
 * Runs a command in a container on one node, prints each output line prefixed with the node's name, and returns the
 * exit code.
 */
export async function execWithPrefix(
  client: AgentClient,
  input: InputOf<Api['services.exec']> & { readonly node: string },
  { output, signal }: VerbContext,
  body?: Readable,
): Promise<number> {
  const decoders = { stdout: new TextDecoder(), stderr: new TextDecoder() };
  const unfinished = { stdout: '', stderr: '' };
  const print = (stream: 'stdout' | 'stderr', line: string): void =>
    output.passOn(stream, Buffer.from(`${printable(`${input.node} | ${line}`)}\n`));
  try {
    for await (const item of client.stream('services.exec', input, { signal, ...(body && { body }) })) {
      output.document('app-exec', { ...item, node: input.node });
      if ('code' in item) return item.code;
      const { stream, data } = item;
      const text = unfinished[stream] + decoders[stream].decode(Buffer.from(data, 'base64'), { stream: true });
      const lines = text.split(/\r?\n/);
      unfinished[stream] = (lines.at(-1)?.length ?? 0) > LINE_CHARACTERS_MAX ? '' : (lines.pop() ?? '');
      for (const line of lines) print(stream, line);
      await output.drained(signal);
    }
    return EXIT.failed;
  } finally {
    for (const stream of ['stdout', 'stderr'] as const)
      if (unfinished[stream] !== '') print(stream, unfinished[stream]);
  }
}
