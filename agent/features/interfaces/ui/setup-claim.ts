/** Who may claim a new machine that has no mesh, or a mesh that has no admin yet, and what a claim can do. */
import { hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { hostname, uptime } from 'node:os';
import { join } from 'node:path';
import { TRUST_PATH } from '#agent/features/deploy/ingress/public/https.ts';
import { SETUP_HOST } from '#agent/features/deploy/ingress/public/page-hosts.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { seedReport } from '#agent/platform/host/seed-report.ts';
import { NO_SETUP_CODE, setupCodeDigest } from '#agent/platform/host/setup-offer.ts';
import { type Advice, inTerminal } from '#core/errors/advice.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { replaceFile } from '#core/node/disk.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { meshNameFault } from '#mesh/admission/names.ts';
import { errors } from './errors.ts';
import type { FirstPairing } from './first-pairing.ts';
import { UI_LIMITS } from './limits.ts';
import { hostNameOf } from './records.ts';
import { endIfOwned, foundMesh, isInUse } from './setup-first-admin.ts';
import type { Neighbours } from './setup-neighbours.ts';

export interface Visitor {
  readonly address: string;
  /** The host name or address that the browser requested. */
  readonly host: string;
  /** A random value that distinguishes this browser from others at the same address. */
  readonly cookie: string;
}

export interface Claimant extends Visitor {
  readonly code: string;
  /** The fingerprint of the machine whose page was shown. Another machine may have taken its host name since. */
  readonly fingerprint: string;
}

const refusal = (message: string, next: Advice | string): Fault =>
  new Fault(errors.cardSetupRefused, message, { next });

const alreadyClaimed = (): Fault =>
  refusal('This machine is already claimed.', 'If that was not you, write its card again.');

const identityOf = ({ address, cookie }: Visitor): string =>
  hash('sha256', `${address.replace(/^::ffff:/, '')} ${cookie}`);

/**
 * Returns the link that pairs the first admin. It keeps an IP address that the visitor typed, because such a phone may
 * not resolve `.local` names.
 */
const linkFor = ({ host }: Visitor, mesh: string, code: string): string =>
  `http://${isIPv4(host) ? host : `${hostNameOf(mesh)}.local`}${TRUST_PATH}#pair=${code}`;

export class Claims {
  readonly #platform: Platform;
  readonly #neighbours: Neighbours;
  readonly #codeDigest: string;
  readonly #pairing: FirstPairing;
  /**
   * The file with the identity and requested host of the browser that got the pairing code. A restart of the machine
   * deletes it.
   */
  readonly #claimantPath: string;
  /** The machine's uptime in seconds when its agent first started. A restart of the agent does not change it. */
  readonly #openedAtS: number;
  /** The monotonic times of recent wrong set-up codes, in milliseconds. */
  #wrongCodes: readonly number[] = [];
  #isBusy = false;

  constructor(platform: Platform, neighbours: Neighbours, codeDigest: string, pairing: FirstPairing) {
    this.#pairing = pairing;
    this.#claimantPath = join(platform.runDirectory, 'setup-claimant');
    this.#platform = platform;
    this.#neighbours = neighbours;
    this.#codeDigest = codeDigest;
    const path = join(platform.runDirectory, 'setup-opened');
    if (!existsSync(path)) replaceFile(path, Buffer.from(String(uptime())));
    this.#openedAtS = Number(readFileSync(path, 'utf8'));
  }

  get needsCode(): boolean {
    return this.#codeDigest !== NO_SETUP_CODE;
  }

  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** The name of the mesh that was started here, while it waits for its admin. */
  get unfinished(): string | undefined {
    return this.#pairing.code === undefined ? undefined : this.#platform.node.ownStatus().mesh?.name;
  }

  /**
   * Returns why this browser cannot claim the machine or finish its set-up, whatever code it has, or undefined if
   * nothing prevents that.
   */
  obstacle(visitor: Visitor): Fault | undefined {
    const { address } = visitor;
    const { mesh, state } = this.#platform.node.ownStatus();
    const isTaken = mesh !== null || state === 'joining' || state === 'lobby';
    if (this.#isBusy)
      return refusal('This machine is already claimed.', 'If that was you, reload this page in a minute.');
    if (isTaken && this.unfinished === undefined) return alreadyClaimed();
    const report = seedReport(this.#platform.runDirectory);
    // The seed file may have been given a code since it was last applied.
    if (report !== null && report.state !== 'followed')
      return refusal(report.reason, 'Correct robonet.yaml on the card.');
    if (this.needsCode) return undefined;
    if (!this.#neighbours.isOnSubnet(address))
      return refusal(
        'This machine can be set up only from its own network.',
        'Connect to the same router, without a VPN.',
      );
    if (this.unfinished !== undefined && existsSync(this.#claimantPath)) {
      const [identity, host] = readFileSync(this.#claimantPath, 'utf8').split(' ');
      if (identity === identityOf(visitor)) return undefined;
      return refusal(
        `Only the browser that began this set-up can finish it, at http://${host}.`,
        'To finish it here instead, switch the machine off and on, and reload this page.',
      );
    }
    if ((uptime() - this.#openedAtS) * SECOND < UI_LIMITS.setupMs) return undefined;
    return refusal('The time for setting this machine up has passed.', 'Switch it off and on, and reload this page.');
  }

  /**
   * Creates a new mesh, and returns the link that pairs its first admin. `seen` holds the tags of the meshes that the
   * owner was offered; any other mesh on the LAN stops the creation.
   */
  found(claimant: Claimant, name: string, seen: readonly string[], signal: AbortSignal): Promise<string> {
    const neighbours = this.#neighbours;
    return this.claim(claimant, async () => {
      const unfit = meshNameFault(name);
      if (unfit !== undefined) throw refusal(`That name cannot be used: ${unfit}.`, 'Choose another.');
      const host = `${hostNameOf(name)}.local`;
      const own = [hostname(), this.#platform.settings.name].map((each) => `${each.toLowerCase()}.local`);
      if ([SETUP_HOST, ...own].includes(host) || (await neighbours.isTaken(host)))
        throw refusal(`${host} is already in use on this network.`, 'Choose another name, or join that mesh.');
      try {
        const isFirst =
          (await neighbours.beginFounding()) && (await neighbours.meshes()).every(({ tag }) => seen.includes(tag));
        if (!isFirst) throw refusal('Another machine has just started a mesh.', 'Join that one, unless you want two.');
        // If the browser has gone, nobody would get the link.
        signal.throwIfAborted();
        this.#remember(claimant);
        return linkFor(claimant, name, await foundMesh(this.#platform, this.#pairing, name));
      } finally {
        neighbours.endFounding();
      }
    });
  }

  /** Resumes a set-up whose mesh has no admin yet. Returns the pairing link again, as `found` did. */
  finish(claimant: Claimant): Promise<string> {
    return this.#ifEntitled(claimant, async () => {
      const mesh = this.unfinished;
      if (mesh === undefined) throw refusal('This machine has no mesh yet.', 'Start one, or join one.');
      if (await isInUse(this.#platform))
        throw refusal(
          'This mesh is already in use from a terminal.',
          inTerminal('Run "robonet ui pair --role admin" there.'),
        );
      await endIfOwned(this.#platform, this.#pairing);
      const { code } = this.#pairing;
      if (code === undefined) throw alreadyClaimed();
      this.#remember(claimant);
      return linkFor(claimant, mesh, code);
    });
  }

  join(claimant: Claimant, tag: string): Promise<void> {
    const { api, node } = this.#platform;
    return this.claim(claimant, async () => {
      if (!(await this.#neighbours.meshes()).some((mesh) => mesh.tag === tag))
        throw refusal('That mesh does not answer.', 'Switch one of its machines on, and reload this page.');
      try {
        await api.call('join', { mode: 'request', mesh: tag });
      } catch (error) {
        // Otherwise the node would search on, and stay claimed.
        if (node.ownStatus().state === 'joining') await node.leave().catch(ignoreFault);
        throw error;
      }
    });
  }

  /** Runs `act` if the machine has no mesh and this browser may claim it. Throws otherwise. */
  async claim<Value>(claimant: Claimant, act: () => Promise<Value>): Promise<Value> {
    if (this.unfinished !== undefined) throw refusal('This machine has already started a mesh.', '');
    return this.#ifEntitled(claimant, act);
  }

  #remember(visitor: Visitor): void {
    replaceFile(this.#claimantPath, Buffer.from(`${identityOf(visitor)} ${visitor.host}`));
  }

  async #ifEntitled<Value>(claimant: Claimant, act: () => Promise<Value>): Promise<Value> {
    const { code, fingerprint } = claimant;
    const obstacle = this.obstacle(claimant);
    if (obstacle !== undefined) throw obstacle;
    if (fingerprint !== this.#platform.node.ownStatus().self.fingerprint)
      throw refusal('Another new machine answers at this address now.', 'Check its name, and choose again.');
    if (this.needsCode) this.#checkCode(code);
    this.#isBusy = true;
    try {
      return await act();
    } finally {
      this.#isBusy = false;
    }
  }

  #checkCode(code: string): void {
    const now = this.#platform.clock.mono();
    this.#wrongCodes = this.#wrongCodes.filter((at) => now - at < MINUTE);
    if (this.#wrongCodes.length >= UI_LIMITS.wrongSetupCodesMax)
      throw refusal('Too many wrong codes were tried.', 'Wait a minute.');
    if (setupCodeDigest(code) === this.#codeDigest) return;
    this.#wrongCodes = [...this.#wrongCodes, now];
    throw refusal('That is not the set-up code of this card.', 'You find it in robonet.yaml on the card.');
  }
}
