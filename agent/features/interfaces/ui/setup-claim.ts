/** Who may claim a card that has no mesh, and the two things that a claim can do. */
import { existsSync, readFileSync } from 'node:fs';
import { hostname, uptime } from 'node:os';
import { join } from 'node:path';
import { TRUST_PATH } from '#agent/features/deploy/ingress/public/https.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { seedReport } from '#agent/platform/host/seed-report.ts';
import { NO_SETUP_CODE, setupCodeDigest } from '#agent/platform/host/setup-offer.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import { replaceFile } from '#core/node/disk.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { meshNameFault } from '#mesh/admission/names.ts';
import { errors } from './errors.ts';
import { UI_LIMITS } from './limits.ts';
import { hostNameOf } from './records.ts';
import { foundMesh } from './setup-first-admin.ts';
import { type Neighbours, SETUP_HOST } from './setup-neighbours.ts';

export interface Claimant {
  readonly address: string;
  readonly code: string;
  /** Of the card whose page was shown. Another card may have taken its name since. */
  readonly fingerprint: string;
}

const refusal = (message: string, next: string): Fault => new Fault(errors['RN-UI-020'], message, { next });

export class Claims {
  readonly #platform: Platform;
  readonly #neighbours: Neighbours;
  readonly #codeDigest: string;
  /** The machine's uptime when its agent first started. A restart of the agent does not change it. */
  readonly #openedAtS: number;
  /** Monotonic times. */
  #wrongCodes: readonly number[] = [];
  #isBusy = false;

  constructor(platform: Platform, neighbours: Neighbours, codeDigest: string) {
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

  /** Why a browser at this address cannot claim the card, whatever code it has. */
  obstacle(address: string): Fault | undefined {
    const { mesh, state } = this.#platform.node.ownStatus();
    const isClaimed = this.#isBusy || mesh !== null || state === 'joining' || state === 'lobby';
    if (isClaimed) return refusal('This machine is already claimed.', 'If that was not you, write its card again.');
    const report = seedReport(this.#platform.runDirectory);
    // The seed may have been given a code since it was last applied.
    if (report !== null && report.state !== 'followed')
      return refusal(report.reason, 'Correct robonet.yaml on the card.');
    if (this.needsCode) return undefined;
    if (!this.#neighbours.isOnSubnet(address))
      return refusal(
        'This machine can be set up only from its own network.',
        'Connect to the same router, without a VPN.',
      );
    if ((uptime() - this.#openedAtS) * SECOND < UI_LIMITS.setupMs) return undefined;
    return refusal('The time for setting this machine up has passed.', 'Switch it off and on, and reload this page.');
  }

  /** `seen` has the tags of the meshes that the owner was offered. Returns the link that pairs the first admin. */
  found(claimant: Claimant, name: string, seen: readonly string[], signal: AbortSignal): Promise<string> {
    const neighbours = this.#neighbours;
    return this.#claim(claimant, async () => {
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
        // Nobody would get the link.
        signal.throwIfAborted();
        return `http://${host}${TRUST_PATH}#pair=${await foundMesh(this.#platform, name)}`;
      } finally {
        neighbours.endFounding();
      }
    });
  }

  join(claimant: Claimant, tag: string): Promise<void> {
    const { api, node } = this.#platform;
    return this.#claim(claimant, async () => {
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

  async #claim<Value>({ address, code, fingerprint }: Claimant, act: () => Promise<Value>): Promise<Value> {
    const obstacle = this.obstacle(address);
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
