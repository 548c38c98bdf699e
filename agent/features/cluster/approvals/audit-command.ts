/**
 * `robonet audit`: verifies the mesh log from its first entry, trusting neither the agent nor a file. The signatures show who requested, approved and ran each
 * command.
 */
import { writeFileSync } from 'node:fs';
import * as z from 'zod';
import { commandText, failureWords } from './public/command-words.ts';
import { shortId } from './public/approval.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { printable, renderPairs, renderTable } from '#core/terminal/table.ts';
import { check } from '#core/node/validation.ts';
import { auditLog, type AuditVerdict } from '#mesh/ledger/audit.ts';
import type { CommandView } from '#mesh/ledger/command-view.ts';
import { requesterText } from '#mesh/approvals/requester.ts';

const LOG_BYTES_MAX = 64 * 1024 * 1024;
/** The most characters of a command that the table shows. `robonet audit REQUEST` shows the whole command. */
const WHAT_CHARACTERS_MAX = 96;
const ALLOWED = 'allowed';
const exportedLog = z.looseObject({ type: z.literal('robonet-log'), v: z.literal(1), entries: z.array(z.string()) });

export async function showAudit(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const from = invocation.text('verify');
  const to = invocation.text('export');
  if (from !== undefined && to !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, '--verify and --export cannot be used together');
  const entries = from === undefined ? await clientFor(invocation).call('log', {}, { signal }) : readLog(from);
  if (from === undefined && entries.length === 0) throw new Fault(ERROR_CODE.notInMesh, 'this node belongs to no mesh');
  const audit = verified(entries, from ?? "this node's log");
  if (to !== undefined) writeLog(to, { v: 1, type: 'robonet-log', mesh: audit.mesh.genesis.name, entries });
  const typed = invocation.argument(0)?.toLowerCase();
  const commands = typed === undefined ? audit.commands : audit.commands.filter(({ id }) => id.startsWith(typed));
  if (typed !== undefined && commands.length === 0)
    throw new Fault(ERROR_CODE.unknownApprovalRequest, `no request ID in this log starts with "${printable(typed)}"`);
  const { mesh, entries: count, head } = audit;
  output.document('audit', {
    mesh: { id: Buffer.from(mesh.id).toString('hex'), name: mesh.genesis.name },
    entries: count,
    head,
    commands,
  });
  if (typed === undefined) output.line(...overview(commands, output.palette.dim));
  else for (const command of commands) output.line(...closeUp(command));
  output.note(
    `verified: ${String(count)} entries of the mesh ${printable(mesh.genesis.name)}, all signed and in order; the head is ${head.slice(0, 16)}, as on every node with the same log`,
  );
  if (to !== undefined)
    output.note(`Exported to ${to}. Verify it on any machine with \`robonet audit --verify ${to}\`.`);
  return undefined;
}

function verified(entries: readonly string[], what: string): Extract<AuditVerdict, { kind: 'holds' }> {
  const verdict = auditLog(
    createNodeCrypto(),
    entries.map((entry) => new Uint8Array(Buffer.from(entry, 'base64url'))),
  );
  if (verdict.kind === 'holds') return verdict;
  throw new Fault(ERROR_CODE.invalidAuditLog, `${what}: entry ${String(verdict.index)} is invalid: ${verdict.why}`);
}

function readLog(file: string): readonly string[] {
  const where = file === '-' ? 'standard input' : file;
  const read = readTextFile(file, LOG_BYTES_MAX);
  if (read.kind === 'problem') throw new Fault(ERROR_CODE.inputFileUnreadable, `${where}: ${read.why}`);
  let value: unknown;
  try {
    value = JSON.parse(read.text);
  } catch (error) {
    throw new Fault(ERROR_CODE.inputFileUnreadable, `${where} is not JSON: ${messageOf(error)}`, { cause: error });
  }
  const log = check(exportedLog, value, 'file');
  if (log.kind === 'invalid')
    throw new Fault(ERROR_CODE.inputFileUnreadable, `${where} is not an exported log: ${log.problem}`);
  return log.value.entries;
}

function writeLog(file: string, log: object): void {
  try {
    writeFileSync(file, `${JSON.stringify(log, null, 1)}\n`, { mode: 0o600 });
  } catch (error) {
    throw new Fault(ERROR_CODE.inputFileUnreadable, `${file} cannot be written: ${messageOf(error)}`, { cause: error });
  }
}

function overview(commands: readonly CommandView[], dim: (text: string) => string): readonly string[] {
  if (commands.length === 0) return ['No command has needed approval yet.'];
  const rows = commands.map((view) => [
    shortId(view),
    formatTimestamp(view.since),
    printable(peopleOf(view)),
    shortened(commandText(view)),
    resultWord(view, view.phase),
  ]);
  return renderTable(['REQUEST', 'REQUESTED', 'BY', 'COMMAND', 'ENDED'], rows, dim);
}

/** Returns the word for a phase or an outcome. A permission is not called done, because its command may have ended before it. */
function resultWord({ isPermission }: CommandView, result: string): string {
  return isPermission === true && result === 'done' ? ALLOWED : result;
}

function peopleOf({ requester, operators, by }: CommandView): string {
  const people = [...new Set([requester ?? [], operators].flat())];
  return people.length === 0 ? by.name : `${people.join(', ')} (${by.name})`;
}

function shortened(text: string): string {
  return text.length > WHAT_CHARACTERS_MAX ? `${text.slice(0, WHAT_CHARACTERS_MAX - 1)}…` : text;
}

/** Returns the lines that show one command in detail: its request, approvals and outcomes. */
function closeUp(view: CommandView): readonly string[] {
  const { reason, decisions, outcomes, entries, phase } = view;
  const said = decisions.map(({ name, approves, person, why }) => [
    approves ? 'approved by' : 'denied by',
    `${name}: ${person && !view.operators.some((operator) => why === `signed by ${operator}`) ? 'manually' : 'automatically'}${why === '' ? '' : ` (${why})`}`,
  ]);
  const done = outcomes.map(({ name, result, why }) => [
    `on ${name}`,
    `${resultWord(view, result)}${why === '' ? '' : ` (${why})`}`,
  ]);
  const isGood = phase === 'done' || phase === 'open' || phase === 'certified';
  const lines = [
    [
      'requested by',
      `${requesterText(view)}, ${formatTimestamp(view.since)}, log entry ${String(entries.request)}${reason === '' ? '' : `: ${reason}`}`,
    ],
    ...view.operators.map((name) => ['signed by', `the operator ${name}`]),
    ...said,
    ...done,
    [
      'ended',
      `${resultWord(view, phase)}${isGood ? '' : `: ${failureWords(view)}`}${entries.decision === null ? '' : `, decided by entry ${String(entries.decision)}`}`,
    ],
    ...(resultWord(view, phase) === ALLOWED ? [['note', 'the log does not record whether the command then ran']] : []),
  ];
  return [
    `${shortId(view)}: ${printable(view.what)}`,
    ...renderPairs(
      lines.map(([key = '', text = '']) => [key, printable(text)] as const),
      '  ',
    ),
  ];
}
