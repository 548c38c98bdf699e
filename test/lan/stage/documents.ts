/**
 * Reads what the programs print with `--json`. Only shapes that the catalogue promises are looked at, and a document of
 * another type, or none, is a failure that shows the whole command.
 */
import type { EventRecord, NodeView, StatusView } from '#mesh/node/state/views.ts';
import { documentFault } from '#scripts/documents/document-schemas.ts';
import { runRobonet } from '#test/kit/command-line.ts';
import { type CommandResult, describeResult } from '#test/lan/lab/command.ts';
import type { Host, HostCommandOptions } from '#test/lan/lab/host/host.ts';

/** A problem `status` reports with what to do about it. */
export interface Problem {
  readonly code: string;
  readonly severity: string;
  readonly text: string;
  readonly next: string;
}

/** The `error` document. */
export interface ErrorDocument {
  readonly code: string;
  readonly message: string;
  readonly effect: string;
  readonly next: string;
  readonly retry: string;
  readonly exit: number;
}

/** A result with the document it printed. */
export interface Answer<T> {
  readonly document: T;
  readonly result: CommandResult;
}

const AGENT_SOCKET = '/run/robonet/agent.sock';

let isCurrentRelease = true;

/** For a test file that also runs an older release, whose documents lack the fields added since. */
export function allowOlderDocuments(): void {
  isCurrentRelease = false;
}

/** The words after `--` belong to another program, so `--json` goes before them. */
const withJson = (args: readonly string[]): string[] => [
  'robonet',
  ...args.toSpliced(args.includes('--') ? args.indexOf('--') : args.length, 0, '--json'),
];

/** Runs `robonet …ARGS --json` on a host and reads its document, whatever the exit code. */
export async function robonet<T = Readonly<Record<string, unknown>>>(
  host: Host,
  args: readonly string[],
  options: HostCommandOptions = {},
): Promise<Answer<T>> {
  const result = await host.run(withJson(args), options);
  return { document: documented<T>(result), result };
}

/** The same for a command that must succeed. */
export async function robonetOk<T = Readonly<Record<string, unknown>>>(
  host: Host,
  args: readonly string[],
  options: HostCommandOptions = {},
): Promise<T> {
  const result = await host.run(withJson(args), options);
  if (result.code !== 0) throw new Error(`on ${host.name}: ${describeResult(result)}`);
  return documented<T>(result);
}

/** The same for a command that must be refused: its error document and exit code. */
export async function robonetRefused(
  host: Host,
  args: readonly string[],
  options: HostCommandOptions = {},
): Promise<ErrorDocument> {
  const result = await host.run(withJson(args), options);
  if (result.code === 0) throw new Error(`on ${host.name} this should have been refused: ${describeResult(result)}`);
  const document = documented<{ readonly error: ErrorDocument }>(result);
  if (document.error === undefined) throw new Error(`on ${host.name} no error document: ${describeResult(result)}`);
  if (document.error.exit !== result.code)
    throw new Error(`exit code and document disagree: ${describeResult(result)}`);
  return document.error;
}

/** The document of a run of `robonet`, which must be as docs/reference/json.md says. */
function documented<T>(result: CommandResult): T {
  const document = parseDocument<T>(result);
  const fault = isCurrentRelease ? documentFault(document) : undefined;
  if (fault !== undefined)
    throw new Error(`a document is not as docs/reference/json.md says: ${fault}\n${describeResult(result)}`);
  return document;
}

/**
 * The document of a command that tests poll and that only reads from the agent. It runs in this process, because starting the
 * executable costs more than the agent's answer. An older release, and the error for an agent that is down, need the host's executable.
 */
export async function polled<T>(host: Host, verb: 'status' | 'nodes' | 'requests'): Promise<T> {
  if (isCurrentRelease && host.has(AGENT_SOCKET)) {
    const env = { HOME: host.path('/root'), USER: 'root' };
    const { out } = await runRobonet(host.path(AGENT_SOCKET), [verb, '--json'], undefined, env);
    const document: T & { readonly error?: ErrorDocument } = JSON.parse(out);
    if (document.error === undefined) return document;
  }
  return (await robonet<T>(host, [verb])).document;
}

/** `robonet status` of a host. */
export async function statusOf(host: Host): Promise<StatusView & { readonly problems: readonly Problem[] }> {
  return await polled(host, 'status');
}

/** The nodes a host sees, itself included. */
export async function nodesOf(host: Host): Promise<readonly NodeView[]> {
  return (await polled<Pick<StatusView, 'nodes'>>(host, 'nodes')).nodes;
}

/** A host's recent events, newest or oldest first as the program prints them. */
export async function eventsOf(host: Host, limit = 200): Promise<readonly EventRecord[]> {
  const printed = await host.check(['robonet', 'events', '--limit', String(limit), '--json']);
  return parseLines<EventRecord>(printed);
}

/** Reads newline-delimited JSON. */
export function parseLines<T>(text: string): readonly T[] {
  return text
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line): T => JSON.parse(line));
}

/** Reads the one document a command printed. */
export function parseDocument<T>(result: CommandResult): T {
  try {
    return JSON.parse(result.stdout);
  } catch (cause) {
    throw new Error(`not one JSON document on standard output: ${describeResult(result)}`, { cause });
  }
}
