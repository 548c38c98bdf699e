/** A household of whole nodes behind a router that forwards one port, and devices that join it from other sites. */
import assert from 'node:assert/strict';
import { hex } from '#core/bytes/bytes.ts';
import { DAY, HOUR, MINUTE } from '#core/time/time.ts';
import { remoteInvitationKey } from '#mesh/admission/remote.ts';
import { parseToken } from '#mesh/admission/token.ts';
import { approvalWords, stagedKey } from '#mesh/store/approved.ts';
import { encodeMutation } from '#mesh/store/codec.ts';
import { SOME_CAPABILITIES } from '#test/kit/small-world.ts';
import { KeyRegistry } from '../crypto/sim-crypto.ts';
import { found } from '../founding.ts';
import { identityFrom, type Machine } from '../machine.ts';
import { Owner } from '../owner.ts';
import type { Site } from '../sites.ts';
import { World } from '../world.ts';

export const HOME_NAME = 'home.example.org';

export const seen = (at: Machine, of: Machine) => at.run.swarm.memberView(of.lineage.text);
export const put = (key: string, value = Uint8Array.of(0xc3)) => ({ kind: 'put', key, value });

export class Household {
  readonly world: World;
  readonly members: Machine[];
  readonly founder: Machine;
  /** The last member, which has the forwarded port. */
  readonly gateway: Machine;
  readonly #owner: Owner;

  constructor(size: number, voters: number, { seed = 'household', choosesVoters = false } = {}) {
    const keys = new KeyRegistry();
    this.world = new World({ seed, cryptoOf: () => keys.port(), memories: false, choosesVoters, timing: 'sdcard' });
    const { tag, machines } = found(this.world, voters, voters);
    this.#owner = new Owner(this.world, tag, []);
    this.members = [...machines];
    this.founder = machines[0];
    const token = this.invite();
    while (this.members.length < size) this.members.push(this.join(this.add(), token));
    for (const { name } of this.members) this.must(this.founder, { kind: 'verify', who: name });
    this.gateway = this.members.at(-1);
    this.sites.forward(this.gateway);
    this.sites.names.set(HOME_NAME, this.sites.homeAddress);
    this.setPublicPorts(7_411);
    this.world.run(5_000);
  }

  get sites() {
    return this.world.network.sites;
  }

  setPublicPorts(...ports: number[]): void {
    const publicAddresses = ports.map((port) => ({ host: HOME_NAME, port }));
    for (const machine of this.members) {
      const facts = { name: machine.name, capabilities: SOME_CAPABILITIES, conditions: [], publicAddresses };
      this.world.input(machine, { kind: 'announce-self', facts });
    }
  }

  add(): Machine {
    const name = `node-${this.world.machines.length}`;
    const machine = this.world.add(name, identityFrom(`${this.world.seed}/${name}`));
    this.world.start(machine);
    return machine;
  }

  invite({ remote = false } = {}): string {
    const options = { role: 'member', uses: 100, expiresInMs: HOUR, label: null };
    const { token } = this.must(this.founder, { kind: 'invite', options });
    if (remote) this.writeApproved(put(remoteInvitationKey(hex(parseToken(token).token.tokenId))));
    return token;
  }

  join(machine: Machine, token: string): Machine {
    this.must(machine, { kind: 'join', options: { mode: 'token', token, peers: [] } });
    return machine;
  }

  addDevice(token: string, link = {}): { device: Machine; site: Site } {
    const device = this.add();
    const site = this.sites.add([device], link);
    return { device: this.join(device, token), site };
  }

  write(at: Machine, write): void {
    const mutation = encodeMutation({ kind: 'transaction', writes: [write] });
    this.must(at, { kind: 'store', request: { kind: 'write', mutation } });
  }

  writeApproved(write): void {
    const { founder, world } = this;
    const id = String(world.now);
    const staged = encodeMutation({ kind: 'transaction', writes: [write] });
    this.write(founder, put(stagedKey(id), staged));
    const words = approvalWords(founder.crypto, id, staged);
    this.must(founder, { kind: 'act', operation: 'store-write', words, targets: [], reason: '' });
    world.run(500);
    this.#owner.approve();
    this.until(() => founder.run.swarm.store.get(stagedKey(id)) === undefined);
  }

  must(at: Machine, command) {
    const id = this.world.command(at, command);
    this.until(() => at.replies.has(id));
    assert.equal(at.replies.get(id).kind, 'done', JSON.stringify(at.replies.get(id)));
    return at.replies.get(id).value;
  }

  /** The echo, or the refusal. */
  call(from: Machine, to: Machine, body = Uint8Array.of(1)) {
    from.replies.clear();
    this.world.request(from, to.name, body);
    this.until(() => from.replies.size > 0);
    const [reply] = from.replies.values();
    return reply.value ?? reply.refusal;
  }

  until(condition: () => boolean, withinMs = MINUTE): void {
    const deadline = this.world.now + withinMs;
    while (!condition()) {
      assert(this.world.now < deadline, `not within ${withinMs} ms: ${condition}`);
      this.world.run(100);
    }
  }

  /** Both directions of the site's link while `work` lets time pass. */
  megabytesPerDay(site: Site, work: () => void): number {
    const { bytes } = site;
    const { now } = this.world;
    work();
    return (((site.bytes - bytes) / (this.world.now - now)) * DAY) / 1e6;
  }
}
