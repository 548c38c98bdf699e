/** A mesh of one node that moves its data between two disks, while a client writes. */
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createClient, SOCKET_PATH } from '#agent/api/client.ts';
import { runChecked } from '#test/lan/lab/command.ts';
import type { Host } from '#test/lan/lab/host/host.ts';
import type { Lab } from '#test/lan/lab/lab.ts';
import { waitFor } from '#test/lan/lab/wait-for.ts';
import { found } from '#test/lan/stage/mesh.ts';
import { robonetProgram } from '#test/lan/stage/programs.ts';
import { RecordedApp, shellOn } from '#test/lan/stage/recorded-app.ts';
import { IMAGES, UsbDisk } from '#test/lan/stage/usb-disk.ts';

/** For each step of a move, a shell test that succeeds once the step has begun. */
const HAS_BEGUN = {
  copying: 'test -e /mnt/*/robonet/*/volumes/data/incomplete',
  switching: '! test -e /run/robonet/containers/notes-?',
  cleaning: 'grep -qs vacated /var/lib/robonet/disk-move.json',
};

export class MovingNode {
  readonly host: Host;
  readonly app: RecordedApp;
  readonly #client: Host;
  readonly #disks: UsbDisk[] = [];
  #moves = 0;

  private constructor(host: Host, client: Host) {
    this.host = host;
    this.#client = client;
    this.app = new RecordedApp(client, [host]);
  }

  /** Adds the node and its client to the lab. The node's disks will be sparse files in `folder`. */
  static async add(lab: Lab, name: string, folder: string): Promise<MovingNode> {
    const mountImages = async (root: string): Promise<void> => {
      await mkdir(join(root, IMAGES), { recursive: true });
      await runChecked(['mount', '--bind', folder, join(root, IMAGES)]);
    };
    const [host, client] = await lab.addHosts([
      { name, kind: 'full', programs: { robonet: robonetProgram() }, alterations: [mountImages] },
      { name: `${name}-client`, kind: 'full' },
    ]);
    assert(host && client);
    return new MovingNode(host, client);
  }

  async start(diskMegabytes: number): Promise<void> {
    const { host } = this;
    await found(host, { name: `mesh-${host.name}` });
    await this.app.start(host, `notes-${host.name}`);
    for (const number of [1, 2]) this.#disks.push(await UsbDisk.make(host, host.name + number, diskMegabytes));
  }

  async move(): Promise<void> {
    await this.#command();
    await this.#arrive();
  }

  /**
   * Starts a move, cuts the power `delaySeconds` after `step` begins, and waits until the move has finished. Returns
   * the step that was interrupted, which is `cleaning` if the move had got that far.
   */
  async moveWithCut(step: keyof typeof HAS_BEGUN, delaySeconds: number): Promise<string> {
    const { host } = this;
    // The agent is stopped first, so that it cannot react to the disks' failure.
    const script = `agent=$(systemctl show --value -p MainPID robonet)
      timeout 60 sh -c 'until ${HAS_BEGUN[step]}; do sleep 0.05; done'
      sleep ${delaySeconds}; kill -STOP $agent; test -e /var/lib/robonet/disk-move.json
      if ${HAS_BEGUN.cleaning}; then echo cleaning; else echo ${step}; fi`;
    const command = this.#command().then(() => assert.fail('the move ended before the cut'));
    const met = await Promise.race([shellOn(host, script), command]);
    await Promise.all(this.#disks.map((disk) => disk.losePower()));
    await host.powerCut();
    await host.powerOn();
    await waitFor('the move ends', { withinMs: 90_000, everyMs: 500 }, async () => {
      const { move } = await createClient(host.path(SOCKET_PATH)).call('disks.list', {});
      assert.equal(move, null);
      return true;
    });
    await this.#arrive();
    return met;
  }

  async stop(): Promise<void> {
    for (const host of [this.host, this.#client]) if (host.isOn) await host.powerCut();
    for (const disk of this.#disks.splice(0)) disk.close();
  }

  get #target(): string {
    return this.#disks[this.#moves % 2]?.device ?? assert.fail('the node has no disks');
  }

  #command(): Promise<string> {
    return shellOn(this.host, `robonet store disk ${this.#target} --yes` + (this.#moves < 2 ? ' --erase' : ''));
  }

  async #arrive(): Promise<void> {
    await this.app.untilServing();
    const device = await shellOn(this.host, 'findmnt -nvo SOURCE -T /mnt/*/robonet/*/volumes/data/pool*');
    assert.equal(device, this.#target);
    this.#moves += 1;
  }
}
