/** `robonet identity`: shows, rotates and recovers this node's identity, and manages its next key. */
import { runChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { forgetKey, rotateKey } from './public/changes.ts';
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { localClient, socketPath } from '#agent/cli/connection.ts';
import { closedWords } from '#agent/cli/node-text.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import { formatTimestamp } from '#core/node/command-line/timestamp.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable, renderPairs } from '#core/terminal/table.ts';
import type { IdentityDocument } from '#mesh/hcth/identity-document.ts';
import { NEXT_KEY_PREFIX } from '#mesh/hcth/next-key.ts';
import type { IdentityView } from './contract.ts';
import { readSecretText, writeSecretFile } from './secret-file.ts';

/**
 * Returns a client for this machine's agent, and throws if the machine seems not to be a node. The socket's folder
 * outlasts a stopped agent, so a computer without it is most likely an operator's laptop.
 */
function nodeClient(invocation: Invocation): AgentClient {
  const client = localClient(invocation);
  if (existsSync(dirname(socketPath(invocation)))) return client;
  throw new Fault(
    ERROR_CODE.agentNotRunning,
    'only a node has an identity, and the agent is not running on this computer',
    {
      next: "Run this on the node, with its agent started. On a laptop, `robonet node NAME` shows a node's fingerprint, and `robonet operator key` your own key.",
    },
  );
}

export async function showIdentity(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const identity = await nodeClient(invocation).call('identity', {}, { signal });
  output.document('identity', identity);
  output.line(
    ...renderPairs([
      ['name', printable(identity.name)],
      ['fingerprint', output.palette.bold(identity.fingerprint)],
      ['identity', identity.aid],
      ['bound to', printable(`${identity.binding.kind}: ${identity.binding.reason}`)],
      ...Object.entries(identity.binding.facts).map(
        ([name, value]) => [`  ${printable(name)}`, printable(value)] as const,
      ),
      ['incarnation', identity.incarnation === null ? '-' : String(identity.incarnation)],
      ['key', identity.rotation === 0 ? 'original' : `rotation ${String(identity.rotation)}`],
      ['next key', nextKeyWords(identity, output)],
      ...identity.replaces.map((closed) => ['replaces', closedWords(closed)] as const),
    ]),
  );
  if (identity.nextKey.where === 'device')
    output.note(
      'Anyone who steals this machine also gets the next key. Move it with `provision escrow pull HOST` or `robonet identity export-next FILE`.',
    );
  output.note('Compare this fingerprint before approving this machine.');
  return undefined;
}

function nextKeyWords({ nextKey }: IdentityView, { palette }: Output): string {
  if (nextKey.where === 'device') return palette.warn('on this machine');
  if (nextKey.place === null) return 'not on this machine';
  return printable(`${nextKey.place.how} at ${formatTimestamp(nextKey.place.at)}: ${nextKey.place.place}`);
}

const ROTATION = { connect: nodeClient, document: 'rotation' };

export function rotateIdentity(invocation: Invocation, context: VerbContext): Promise<number> {
  const request = { nextKey: givenKey(invocation)?.text ?? null, recovery: false, document: null };
  return runChange(rotateKey, request, invocation, context, ROTATION);
}

export async function recoverIdentity(invocation: Invocation, context: VerbContext): Promise<number> {
  const given = givenKey(invocation);
  if (given === null) throw new Fault(ERROR_CODE.invalidCommandLine, 'a recovery needs the next key: --next-key FILE');
  const own = await nodeClient(invocation).call('identity', {}, { signal: context.signal });
  const request = { nextKey: given.text, recovery: true, document: documentFor(invocation, given, own.aid) };
  return runChange(rotateKey, request, invocation, context, ROTATION);
}

/**
 * Returns the machine that `identity settle --copy` names, or null with `--restored`. Throws unless exactly one of the
 * two options is given.
 */
export function namedCopy(invocation: Invocation): string | null {
  const copy = invocation.text('copy') ?? null;
  if ((copy === null) === !invocation.flag('restored'))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'give either --copy to name the copy, or --restored if there is only one machine',
      {
        next: '`robonet status` names both machines; `robonet identity settle --help` has examples.',
      },
    );
  return copy;
}

/**
 * Returns the identity document whose key log a recovery continues: null for this machine's own, a node's copy from
 * `--identity`, or as a last resort the escrow file's.
 */
function documentFor(invocation: Invocation, given: GivenKey, ownAid: string): string | null {
  const file = invocation.text('identity');
  if (file !== undefined) return readSecretText(file, 'the identity document');
  if (given.document === null || given.document.aid === ownAid) return null;
  if (invocation.flag('alone')) return given.json;
  throw new Fault(
    ERROR_CODE.invalidCommandLine,
    `the next key belongs to ${printable(String(given.document.fingerprint))}, which is not this machine`,
    {
      effect: 'Nothing was changed. Two conflicting rotations would ban that identity permanently.',
      changedNothing: true,
      next: 'Run `robonet identity document NAME > FILE` on a member and pass --identity FILE here. If no member is left, pass --alone.',
    },
  );
}

interface GivenKey {
  readonly text: string;
  /** The parsed escrow file, or null if the key came as plain text. */
  readonly document: IdentityDocument | null;
  readonly json: string;
}

/**
 * Reads the next key from the `--next-key` file or standard input, as plain text or inside an escrow file. Returns null
 * without that option.
 */
function givenKey(invocation: Invocation): GivenKey | null {
  const file = invocation.text('nextKey');
  if (file === undefined) return null;
  if (file.toLowerCase().startsWith(NEXT_KEY_PREFIX)) {
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      'a next key on the command line would be visible to every user of this machine',
      {
        next: 'Save it to a file and use --next-key FILE, or pipe it: `… | robonet identity rotate --next-key -`.',
      },
    );
  }
  const text = readSecretText(file, 'the next key');
  if (!text.trimStart().startsWith('{')) return { text, document: null, json: '' };
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new Fault(ERROR_CODE.wrongNextKey, `${file} is neither a next key nor an escrow file`, { cause: error });
  }
  const document = value as Partial<IdentityDocument> | null;
  if (typeof document?.nextKey !== 'string' || typeof document.aid !== 'string')
    throw new Fault(ERROR_CODE.wrongNextKey, `${file} contains no next key`);
  return { text: document.nextKey, document: document as IdentityDocument, json: text };
}

export function exportNextKey(invocation: Invocation, context: VerbContext): Promise<number> {
  const file = invocation.argument(0) ?? '';
  const toPipe = file === '-';
  const keep = toPipe ? !invocation.flag('delete') : invocation.flag('keep');
  if (toPipe && invocation.flag('keep') && invocation.flag('delete'))
    throw new Fault(ERROR_CODE.invalidCommandLine, '--keep and --delete cannot be used together');
  if (!toPipe && invocation.flag('delete'))
    throw new Fault(
      ERROR_CODE.invalidCommandLine,
      '--delete applies only to standard output; with a file, the local copy is deleted automatically',
    );
  const step = `write the next key to ${toPipe ? 'standard output' : file}${keep ? '' : ', and delete the copy on this machine'}`;
  const run = (): Promise<undefined> => writeNextKey(file, keep, invocation, context);
  return runLocalChange({ plan: { steps: [step] }, run }, invocation, context);
}

async function writeNextKey(
  file: string,
  keep: boolean,
  invocation: Invocation,
  { output, signal }: VerbContext,
): Promise<undefined> {
  const toPipe = file === '-';
  const client = nodeClient(invocation);
  const document = await client.call('export-next-key', {}, { signal });
  const { nextKey: where } = await client.call('identity', {}, { signal });
  if (toPipe) {
    output.document('next-key', document);
    output.line(document.nextKey ?? '');
  } else {
    writeSecretFile(file, keyFile(document));
    output.document('next-key', {
      file,
      fingerprint: document.fingerprint,
      rotation: document.rotation + 1,
      kept: keep,
    });
    output.line(
      `The next key of ${printable(document.name)} (${document.fingerprint}) is in ${file}, for rotation ${String(document.rotation + 1)}.`,
    );
  }
  if (keep) {
    output.note(
      toPipe
        ? `This machine still has a copy. Once yours is safe, run \`robonet identity forget-next ${where.digest}\`.`
        : 'This machine keeps its copy, so anyone who steals it also gets the key.',
    );
    return undefined;
  }
  await client.call(
    'forget-next-key',
    { digest: where.digest, how: 'exported', place: toPipe ? 'standard output' : file },
    { signal },
  );
  output.note(
    'The local copy is deleted. Keep the file off this machine: anyone who has it can take over the identity, and you need it to recover from a stolen key.',
  );
  return undefined;
}

function keyFile(document: IdentityDocument): string {
  const mesh = document.mesh === null ? 'no mesh' : `the mesh ${printable(document.mesh.name)}`;
  return `# roboNet: next key of ${printable(document.name)} (${document.fingerprint}), ${mesh}, for rotation ${String(document.rotation + 1)}
# Anyone with this key can take over the identity. Keep it off the device, for example on paper.
${document.nextKey ?? ''}
`;
}

export function forgetNextKey(invocation: Invocation, context: VerbContext): Promise<number> {
  const input = {
    digest: invocation.argument(0) ?? '',
    how: invocation.flag('escrowed') ? 'escrowed' : 'exported',
    place: invocation.text('place') ?? 'location not recorded',
  } as const;
  return runChange(forgetKey, input, invocation, context, { connect: nodeClient, document: 'next-key' });
}

export async function printDocument(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const document = await nodeClient(invocation).call(
    'identity-document',
    { node: invocation.argument(0) ?? null },
    { signal },
  );
  output.document('identity-document', document);
  output.line(JSON.stringify(document, undefined, 1));
  output.note(
    'This document is not secret. With the next key, it recovers the identity on another machine: `robonet identity recover --identity FILE`.',
  );
  return undefined;
}
