/**
 * The stored identity and the incarnation. The identity is created on the machine at first start. On other hardware it is set aside and a new one is created.
 * The incarnation is synced and read back before the network opens.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { CryptoPort } from '#core/crypto/crypto.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { type DiskCalls, moveAside } from '#core/node/disk.ts';
import { openTwoSlot } from '#core/node/two-slot-file.ts';
import type { Entropy } from '#core/random/random.ts';
import { decodeBoot, makeBoot, type StartReason } from '#mesh/hcth/boot-event.ts';
import { createIdentity, IDENTITY_RANDOM_BYTES } from '#mesh/hcth/create-identity.ts';
import type { BindingKind, HardwareBinding } from '#mesh/hcth/hardware-binding.ts';
import { type Identity, identityFileBinding, openIdentity, sealIdentity } from '#mesh/hcth/identity-file.ts';
import { type Aid, aidText } from '#mesh/hcth/identity-text.ts';
import { decideStart, decodeIncarnation, encodeIncarnation, type SlotReading } from '#mesh/hcth/incarnation.ts';
import { packStatement, readOwnStatements } from '#mesh/hcth/own-statements.ts';
import type { LocalIdentity } from '#mesh/session/host.ts';
import { IdentityFiles } from './identity-files.ts';
import type { NodeState } from './node-state.ts';

/**
 * A hardware binding, or a function that returns one. The function receives the kind of the existing identity file,
 * which must be opened with the kind that it was sealed with.
 */
export type BindingSource =
  | HardwareBinding
  | ((existing: BindingKind | null, digest?: Uint8Array) => HardwareBinding | Promise<HardwareBinding>);

export interface OpenedIdentity {
  readonly identity: Identity;
  readonly origin: 'created' | 'opened' | 'replaced';
  /** Set if the stored identity was sealed on other hardware. */
  readonly mismatch: { readonly aid: Aid; readonly changed: readonly string[] } | null;
  /** Whether the identity file was damaged or missing, and was restored from its copy. */
  readonly isRestored: boolean;
}

interface Reading {
  readonly binding: HardwareBinding;
  readonly found: { readonly file: Uint8Array; readonly outcome: ReturnType<typeof openIdentity> } | undefined;
}

const SOFTWARE_CHARACTERS_MAX = 64;

/** Open the identity of this machine, or make one. */
export async function openOrCreateIdentity(
  folder: string,
  crypto: CryptoPort,
  entropy: Entropy,
  source: BindingSource,
  calls: DiskCalls = fs,
): Promise<OpenedIdentity> {
  const files = new IdentityFiles(folder, calls);
  const open = async (file: Uint8Array | undefined): Promise<Reading> => {
    const binding = await bindingFor(source, file);
    return { binding, found: file && { file, outcome: openIdentity(crypto, file, binding) } };
  };
  const isIntact = ({ found }: Reading): boolean => found !== undefined && found.outcome.kind !== 'corrupt';
  const first = await open(files.read());
  const copy = isIntact(first) ? undefined : files.readCopy();
  const second = copy && (await open(copy));
  const isRestored = second !== undefined && isIntact(second);
  const { binding, found } = isRestored ? second : first;
  if (found === undefined) {
    prepareIncarnation(folder, crypto, calls);
    files.eraseCopy();
    return { identity: writeNew(files, crypto, entropy, binding), origin: 'created', mismatch: null, isRestored };
  }
  const { file, outcome } = found;
  if (isRestored) files.replace(file);
  switch (outcome.kind) {
    case 'ok':
      files.updateCopy(file);
      return { identity: outcome.identity, origin: 'opened', mismatch: null, isRestored };
    case 'corrupt':
      throw new Fault(ERROR_CODE.identityFileUnreadable, `${files.path} cannot be opened: ${outcome.why}`);
    case 'wrong-hardware': {
      files.eraseCopy();
      moveAside(files.path, freeName(`${files.path}.other-hardware`, calls), calls);
      // The incarnation counter continues, so no number is used twice whichever identity survives a power cut.
      const mismatch = { aid: outcome.aid, changed: outcome.changed };
      return { identity: writeNew(files, crypto, entropy, binding), origin: 'replaced', mismatch, isRestored };
    }
  }
}

/** Replaces an identity that has left its mesh. With `aside`, the old one is kept under that name, as evidence. */
export async function replaceIdentity(
  folder: string,
  crypto: CryptoPort,
  entropy: Entropy,
  source: BindingSource,
  calls: DiskCalls = fs,
  aside: string | null = null,
): Promise<Identity> {
  const files = new IdentityFiles(folder, calls);
  const file = files.read();
  const binding = await bindingFor(source, file);
  files.eraseCopy();
  if (aside !== null && file !== undefined) moveAside(files.path, freeName(`${files.path}.${aside}`, calls), calls);
  return writeNew(files, crypto, entropy, binding);
}

export async function bindingFor(source: BindingSource, file: Uint8Array | undefined): Promise<HardwareBinding> {
  if (typeof source !== 'function') return source;
  const sealedFor = file && identityFileBinding(file);
  return source(sealedFor?.kind ?? null, sealedFor?.digest);
}

function writeNew(files: IdentityFiles, crypto: CryptoPort, entropy: Entropy, binding: HardwareBinding): Identity {
  const { identity, secrets } = createIdentity(crypto, entropy(IDENTITY_RANDOM_BYTES), binding);
  const sealed = sealIdentity(crypto, secrets, identity.established.aid, binding, entropy(12));
  files.replace(sealed);
  files.updateCopy(sealed);
  return identity;
}

/** Creates the incarnation counter before the identity. An identity without a counter must be assumed to have signed something. */
function prepareIncarnation(folder: string, crypto: CryptoPort, calls: DiskCalls): void {
  const slots = openTwoSlot(join(folder, 'incarnation'), crypto, calls);
  if (slots.value === undefined && slots.damaged.length === 0)
    slots.write(encodeIncarnation({ incarnation: 0, nonce: new Uint8Array(16), why: 'first' }));
}

function freeName(path: string, calls: DiskCalls): string {
  for (let number = 1; number < 100; number += 1)
    if (calls.lstatSync(`${path}-${number}`, { throwIfNoEntry: false }) === undefined) return `${path}-${number}`;
  return `${path}-100`;
}

export interface StartedIncarnation {
  readonly local: LocalIdentity;
  readonly why: StartReason;
  readonly degraded: boolean;
}

/**
 * Starts the next incarnation, and stores its number durably before anything is signed in it.
 * @param atLeast the lowest incarnation number allowed by what peers have proved, or 0
 */
export function startIncarnation(
  state: NodeState,
  crypto: CryptoPort,
  entropy: Entropy,
  identity: Identity,
  options: {
    readonly spokenBefore: boolean;
    readonly atLeast: number;
    readonly reason: 'start' | 'clock-jump' | 'restore';
    readonly software: string;
  },
): StartedIncarnation {
  const slots = openTwoSlot(join(state.folder, 'incarnation'), crypto, state.calls);
  const stored = slots.value === undefined ? undefined : decodeIncarnation(slots.value);
  const readings: SlotReading[] = slots.damaged.map(() => ({ kind: 'unreadable' as const }));
  if (stored !== undefined) readings.push({ kind: 'stored', stored });
  const own = readOwnStatements(crypto, state.statements);
  // If the incarnation is unreadable, advance by a large step. Peers that have seen a higher one prove it (R2).
  const decision = decideStart({
    slots: readings,
    spokenBefore: options.spokenBefore,
    provenByOthers: Math.max(0, options.atLeast - 1),
    newestBoot: own.incarnation,
    reason: options.reason,
  });
  for (const slot of slots.damaged)
    state.repairs.push({
      code: 'STATE_DEGRADED',
      text: `incarnation.${slot} is damaged or gone; ${decision.kind === 'start' && !decision.degraded ? 'the own boot events say where to go on' : 'the count was lost'}`,
    });
  if (decision.kind === 'start' && decision.degraded)
    state.repairs.push({
      code: 'STATE_DEGRADED',
      text: `no incarnation number could be read; the node continues as ${decision.incarnation} and checks with its peers first`,
    });
  if (decision.kind !== 'start')
    throw new Fault(
      ERROR_CODE.stateDirectoryUnwritable,
      `the incarnation of this start cannot be decided: ${decision.kind === 'refuse' ? decision.why : 'nothing is readable'}`,
    );
  const nonce = entropy(16);
  slots.write(encodeIncarnation({ incarnation: decision.incarnation, nonce, why: decision.why }));
  const { established, signKey, staticKey } = identity;
  const bootObject = makeBoot(crypto, signKey, {
    aid: established.aid,
    incarnation: decision.incarnation,
    nonce,
    establishmentHead: established.head,
    previousBoot: own.boot,
    previousStatement: own.statement,
    why: decision.why,
    software: options.software.slice(0, SOFTWARE_CHARACTERS_MAX),
  });
  state.persist([{ kind: 'statement', record: packStatement(bootObject), durable: true }]);
  const boot = decodeBoot(bootObject.body);
  if (boot === undefined)
    throw new Fault(ERROR_CODE.stateDirectoryUnwritable, 'the boot event of this start does not decode');
  return {
    local: { aid: established.aid, text: aidText(established.aid), signKey, staticKey, established, bootObject, boot },
    why: decision.why,
    degraded: decision.degraded,
  };
}
