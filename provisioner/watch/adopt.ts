/**
 * Provisions one machine that `provision --watch` has found. Everything happens in the SSH session in which the machine
 * proved itself, so no other machine can take its place afterwards.
 */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, ignoreFault, isFault } from '#core/errors/fault.ts';
import { colonizeHost, type ColonizeOptions, type FleetHost } from '#provisioner/fleet/colonize-host.ts';
import type { HostOutcome } from '#provisioner/fleet/outcome.ts';
import { findRootAccess } from '#provisioner/inspect/inspect.ts';
import type { Sponsor } from '#provisioner/sponsor/sponsor.ts';
import { asRoot } from '#provisioner/ssh/as-root.ts';
import type { SshSession } from '#provisioner/ssh/session.ts';
import { eraseSecret, showsSecret } from './card-proof.ts';
import type { Proofs } from './proofs.ts';
import { SECRET_LEFT } from './wording.ts';

export interface Newcomer {
  readonly host: FleetHost;
  /** Returns the fingerprint of the host key that the machine has shown, once it is connected. */
  readonly hostKey: () => string | undefined;
  /** Whether a login succeeds only with a host key that was known beforehand, or that a person has compared. */
  readonly isHostKeyChecked: boolean;
  /** How the machine was chosen: by a person who was asked just now, by its name or address, or by the policy. */
  readonly chosenBy: 'person' | 'name' | 'policy';
}

export interface AdoptOptions extends Omit<ColonizeOptions, 'sponsor'> {
  readonly sponsor: Sponsor;
  readonly proofs: Proofs;
  /** Whether a machine without a proof is only listed, even if it needs no secret. */
  readonly needsProof: boolean;
  /** Whether a checked host key counts as a proof (`--verify`). */
  readonly trustsKnownHosts: boolean;
  /** The public SSH key to remove from a machine that has joined. */
  readonly removedKey: string | undefined;
}

export interface Adoption {
  readonly outcome: HostOutcome;
  /** Whether the machine has proved to be the owner's, and so is to be confirmed. */
  readonly isProven: boolean;
  /** What could not be removed from a machine that has joined. Each text continues the machine's name. */
  readonly leftovers: readonly string[];
}

/** Provisions the machine, and returns a failure as its outcome instead of throwing. */
export async function adopt(newcomer: Newcomer, options: AdoptOptions): Promise<Adoption> {
  const began = performance.now();
  let session: SshSession | undefined;
  try {
    session = await newcomer.host.connect(options.signal);
    return await adoptIn(session, newcomer, options);
  } catch (fault) {
    if (!isFault(fault)) throw fault;
    const seconds = (performance.now() - began) / 1000;
    const outcome = {
      kind: 'failed',
      label: newcomer.host.label,
      address: session?.address ?? null,
      seconds,
      fault,
    } as const;
    return { outcome, isProven: false, leftovers: [] };
  } finally {
    await session?.close();
  }
}

async function adoptIn(session: SshSession, newcomer: Newcomer, options: AdoptOptions): Promise<Adoption> {
  const { host, isHostKeyChecked, chosenBy } = newcomer;
  const { proofs, sponsor, signal } = options;
  const isCard = proofs.cardSecret !== undefined && (await showsSecret(session, proofs.cardSecret, signal));
  const isConfirmedHost = proofs.hostKeys.includes(newcomer.hostKey() ?? '');
  const isProven = isCard || isConfirmedHost || (isHostKeyChecked && options.trustsKnownHosts);
  // Any machine can take a name, an address or a vendor's MAC address, so none of those identifies it.
  const isIdentified = isProven || isHostKeyChecked || chosenBy === 'person';
  const isVerified = isProven || (isIdentified && chosenBy !== 'policy');
  const unproven = (effect: string): Fault =>
    new Fault(ERROR_CODE.hostUnproven, `${host.label} has not proved that it is yours, so ${effect}`);
  if (options.needsProof && !isVerified) throw unproven('it was not installed');
  const sudoPassword = isIdentified
    ? host.sudoPassword
    : (): Promise<never> => Promise.reject(unproven('it did not get the password that its sudo asks for'));
  const connect = (): Promise<SshSession> => Promise.resolve({ ...session, close: () => Promise.resolve() });
  const outcome = await colonizeHost(
    { ...host, connect, sudoPassword },
    { ...options, sponsor: isVerified ? sponsor : sponsor.unattended() },
  );
  if (outcome.kind === 'failed') return { outcome, isProven, leftovers: [] };

  const leftovers: string[] = [];
  const erase = async (): Promise<boolean> =>
    eraseSecret(session, asRoot(session, await findRootAccess(session, sudoPassword)));
  if (isCard && (await erase().catch(ignoreFault)) !== true) leftovers.push(SECRET_LEFT);
  if (options.removedKey !== undefined && !(await removeKey(session, options.removedKey)))
    leftovers.push('still accepts the SSH key of the provisioning node');
  return { outcome, isProven, leftovers };
}

/**
 * Removes an authorized key, so that the provisioning node does not keep root access to every machine. Returns false if
 * the key remains. Some versions of Imager put several keys on one line, so the others on that line are kept.
 */
async function removeKey(session: SshSession, key: string): Promise<boolean> {
  const encoded = /AAAA[A-Za-z0-9+/]{40,}/.exec(key)?.[0];
  if (encoded === undefined) return false;
  const own = encoded.replaceAll('+', '[+]');
  const other = '(ssh|ecdsa|sk)-[^ ]+ +AAAA';
  const script = [
    `s,(${other}.*) +[^ ]+ +${own}=*( +robonet-[^ ]*)?,\\1,`,
    `s,^.*${own}=*( +[^ ]+)? +(${other}),\\2,`,
    `\\,${own},d`,
  ];
  const argv = ['sed', '-E', '-i', script.join(';'), '.ssh/authorized_keys'];
  return (await session.run({ argv }).catch(ignoreFault))?.exitCode === 0;
}
