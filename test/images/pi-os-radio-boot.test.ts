/** The agent's recovery and scripts against the real NetworkManager, netplan and wpa_supplicant. The machine runs no agent. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { parseSurvey, stateOf } from '#agent/features/maintenance/network/linux/state.ts';
import { recoveryScripts } from '#agent/features/maintenance/network/recovery/linux.ts';
import { Recovery } from '#agent/features/maintenance/network/recovery/recovery.ts';
import { SURVEY } from '#agent/features/maintenance/network/shell/scripts.ts';
import { MINUTE } from '#core/time/time.ts';
import { mountedPartition } from '#provisioner/image/card/boot-partition.ts';
import { changedFiles, personalise, planCard } from '#provisioner/image/card/personalise.ts';
import { LAB_DIRECTORY } from '../lan/lab/outer-namespace.ts';
import { useLan } from '../lan/stage/lan.ts';
import { EMPTY_NETPLAN, until } from '../lan/stage/pi-os.ts';
import { serveAddresses } from './boards.ts';
import { PiOsMachine } from './pi-os-machine.ts';

const lan = useLan(() => []);
const STAND_IN_AGENT = gzipSync('#!/bin/sh\necho "$@" >>/root/agent-calls\n');

/** Gives the card the agent's stand-in, as `provision image --personalise` would. */
async function personaliseCard(pi) {
  const partition = await mountedPartition(pi.card);
  const plan = await planCard(partition, {});
  await personalise(partition, plan, async () => Readable.from([STAND_IN_AGENT]));
  for (const name of changedFiles(plan))
    await pi.run(['sh', '-c', `cat >/boot/firmware/${name}`], await readFile(join(pi.card, name)));
}

test(
  'kind pi-os-radio: Wi-Fi returns after a dropped handshake and after emptied netplan files',
  { timeout: 60 * MINUTE },
  async () => {
    const router = await serveAddresses(lan.lab.bridge, LAB_DIRECTORY);
    onTestFinished(() => void router.child.kill());
    const authorizedKey = `ssh-ed25519 ${'A'.repeat(68)} unused`;
    const pi = await PiOsMachine.powerOn({ name: 'kitchen', bridge: lan.lab.bridge, authorizedKey });
    const run = async ({ script, words, input }) =>
      pi.run(['sh', '-euc', script, 'sh', ...words], input && (await buffer(input)));
    const hasGateway = async () => (await pi.sh('ping -c 1 -W 5 10.77.0.1 >/dev/null 2>&1 && echo yes || true')) !== '';
    const reported = [];
    const recovery = new Recovery(
      { ...recoveryScripts(run), hasGateway, lastTrial: async () => null },
      {
        show: () => undefined,
        recovered: (_, remedy) => reported.push(remedy),
        restored: (paths) => reported.push(...paths),
      },
      () => performance.now(),
      (_, text) => process.stderr.write(`${text}\n`),
    );
    const recover = () =>
      until(pi, 'the recovery reports', async () => {
        await recovery.check();
        return reported.length > 0 && reported.splice(0).join(', ');
      });

    await pi.waitForWifi();
    await until(pi, "Imager's commands have run", () => pi.sh('ls /root/own-command-ran; grep zram /proc/swaps'));
    expect(stateOf(parseSurvey(await run({ script: SURVEY, words: ['survey'] }))).wifi.connected).toBe('Home');
    await recovery.check();

    await pi.dropHandshake();
    expect(await recover()).toBe('reconnecting wlan0');

    const hostKey = await pi.sh('cat /etc/ssh/ssh_host_ed25519_key.pub');
    await personaliseCard(pi);
    await pi.sh(EMPTY_NETPLAN);
    await pi.cyclePower();
    await until(pi, 'NetworkManager runs', () => pi.sh('nmcli device'));
    expect(await recover()).toContain('netplan-wlan0-Home');
    await pi.waitForWifi();

    // The card had booted before it was personalised.
    await until(pi, 'the agent is installed', () => pi.sh('grep "agent install" /root/agent-calls'));
    expect(await pi.sh('cat /etc/ssh/ssh_host_ed25519_key.pub')).toBe(hostKey);
  },
);
