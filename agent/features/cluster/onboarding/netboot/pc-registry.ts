/** The PCs that have started from this node, from their first boot to their admission. */
import * as z from 'zod';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { FAILURE_SHOWN_MS, INSTALL_JOIN_MS, MEMBER_RESTART_MS, PCS_MAX } from '../public/limits.ts';
import type { PcDisk } from '../public/pc-disks.ts';
import { CONFIRMED_PCS, installedKey, pcConfirmation, pcTitle, type PcView } from '../public/pcs.ts';
import { afterReport, getsAnswer, type Pc, pcRecord, type Report, type Situation, stateOf, targetOf } from './rules.ts';

const FILE = { name: 'pcs.json', isCache: true };

const macsOf = ({ capabilities }: Pick<NodeView, 'capabilities'>): readonly string[] => capabilities?.macs ?? [];

export class PcRegistry {
  readonly #platform: Platform;
  readonly #installsEmpty: boolean;
  /** The PCs by MAC address, in the order in which they were last seen, the latest last. */
  readonly #pcs: Map<string, Pc>;
  /** By MAC address, the monotonic time at which a member was last online. */
  readonly #onlineAt = new Map<string, number>();
  #saved = '';

  constructor(platform: Platform, installsEmpty: boolean) {
    this.#platform = platform;
    this.#installsEmpty = installsEmpty;
    const stored = platform.state.file(FILE).readJson((json) => z.array(pcRecord).parse(json)).value ?? [];
    this.#pcs = new Map(stored.map((pc) => [pc.mac, pc]));
  }

  onBoot(mac: string): void {
    const { pc, situation } = this.#look(mac);
    this.#set({ ...pc, seenAt: situation.now, silentBoots: pc.silentBoots + 1 });
  }

  /**
   * Records a PC's report, and returns the disk to install on, or else whether the PC should wait or leave the
   * installer.
   */
  onReport(mac: string, report: Report): PcDisk | 'wait' | 'leave' {
    const { pc: before, situation } = this.#look(mac);
    const pc = afterReport(before, report, situation);
    this.#set(pc);
    if (pc.step === 'installing') return targetOf(pc, situation) ?? 'leave';
    return pc.step === 'waiting' ? 'wait' : 'leave';
  }

  isInstalling(mac: string): boolean {
    return this.#pcs.get(mac)?.step === 'installing';
  }

  /** Returns the MAC addresses whose network boots get no response. */
  ignored(): readonly string[] {
    const { members, clock } = this.#platform;
    for (const mac of members.online().flatMap(macsOf)) this.#onlineAt.set(mac, clock.mono());
    for (const [mac, at] of this.#onlineAt) if (clock.mono() - at > MEMBER_RESTART_MS) this.#onlineAt.delete(mac);
    const others = this.#all().flatMap(({ pc, situation }) => (getsAnswer(pc, situation) ? [] : pc.mac));
    return [...new Set([...this.#onlineAt.keys(), ...others])].sort();
  }

  views(): PcView[] {
    const online = new Set(this.#platform.members.online().flatMap(macsOf));
    return this.#all()
      .filter(({ pc }) => !online.has(pc.mac))
      .map(({ pc, situation }) => {
        const { mac, model, disks } = pc;
        return { mac, model, disks, member: this.#memberWith(mac)?.name ?? null, ...stateOf(pc, situation) };
      });
  }

  problems(): readonly Problem[] {
    const now = this.#platform.clock.wall();
    const isRecent = (mac: string): boolean => now - (this.#pcs.get(mac)?.seenAt ?? 0) < FAILURE_SHOWN_MS;
    return this.views()
      .filter(({ state, mac }) => state === 'failed' && isRecent(mac))
      .map((pc) => ({
        code: 'PC_INSTALL_FAILED',
        severity: 'warning',
        subject: pc.mac,
        text: `installing ${pcTitle(pc)} failed: ${pc.error}`,
        next: 'Check its disk, cable and boot order, confirm it again, and start it from the network.',
      }));
  }

  /**
   * Admits the waiting machine that has the MAC address of each PC that was just installed. If two machines claim that
   * address, both are left to the owner.
   */
  async admitInstalled(): Promise<void> {
    const { node, store, members, clock } = this.#platform;
    for (const pc of [...this.#pcs.values()].filter(({ step }) => step === 'written')) {
      const hasMac = (machine: Pick<NodeView, 'capabilities'>): boolean => macsOf(machine).includes(pc.mac);
      if (!members.online().some(hasMac)) {
        const [request, rival] = node.status().requests.filter(hasMac);
        if (request === undefined || rival !== undefined || clock.wall() - pc.seenAt > INSTALL_JOIN_MS) continue;
        await store.put(installedKey(members.self().aid, pc.mac), request.fingerprint);
        await node.approve(request.fingerprint);
        const text = `${pcTitle(pc)} was installed from the network, and is admitted as ${request.fingerprint}`;
        node.record({ code: 'PC_INSTALLED', severity: 'notice', text });
      }
      this.#set({ ...pc, step: 'left' });
    }
  }

  /** Saves the PCs if anything but their last-seen times has changed, so that a waiting PC's polls cause no write. */
  save(): void {
    const pcs = [...this.#pcs.values()];
    const essence = pcs
      .map((pc) => JSON.stringify({ ...pc, seenAt: 0 }))
      .sort()
      .join();
    if (essence !== this.#saved) this.#platform.state.file(FILE).writeJson(pcs);
    this.#saved = essence;
  }

  forget(): void {
    this.#pcs.clear();
    this.#platform.state.file(FILE).writeJson([]);
  }

  #set(pc: Pc): void {
    this.#pcs.delete(pc.mac);
    this.#pcs.set(pc.mac, pc);
    for (const mac of [...this.#pcs.keys()].slice(0, -PCS_MAX)) this.#pcs.delete(mac);
  }

  #memberWith(mac: string): NodeView | undefined {
    return this.#platform.members.list().find((member) => macsOf(member).includes(mac));
  }

  #all(): readonly { pc: Pc; situation: Situation }[] {
    return [...this.#pcs.keys()].sort().map((mac) => this.#look(mac));
  }

  #look(mac: string): { pc: Pc; situation: Situation } {
    const { store, clock } = this.#platform;
    const now = clock.wall();
    const confirmation = store.at(CONFIRMED_PCS, pcConfirmation).local.get(mac)?.value;
    const pc = this.#pcs.get(mac) ?? pcRecord.parse({ mac, seenAt: now });
    const isMember = this.#memberWith(mac) !== undefined;
    const situation = { now, confirmation, isMember, installsEmpty: this.#installsEmpty };
    if (confirmation === undefined || confirmation.at === pc.confirmedAt) return { pc, situation };
    const step = pc.step === 'waiting' ? 'waiting' : 'left';
    return { pc: { ...pc, step, failures: 0, silentBoots: 0, confirmedAt: confirmation.at }, situation };
  }
}
