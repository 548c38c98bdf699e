/** Settings of the operating system that make a node unreliable. */
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import { lostByOverlay } from '#agent/lib/facts/overlay.ts';
import { outputOf } from '#agent/platform/sandbox/execution.ts';
import type { Finding } from './report.ts';

/** Returns a finding if the root file system is an overlay in memory. */
export function overlayFindings(facts: FactsRoot): readonly Finding[] {
  const loss = lostByOverlay(facts);
  if (loss === undefined) return [];
  const losesState = loss === 'state';
  const lost = losesState ? "this node's state, images and volumes" : 'updates, settings and images';
  return [
    {
      check: 'overlay',
      subject: '/',
      level: losesState ? 'critical' : 'warning',
      text: `the root file system is an overlay in memory, so a reboot forgets every change, including ${lost}`,
      next: 'Back up the data. Then turn off Overlay File System in `sudo raspi-config`, under Performance Options, and reboot.',
    },
  ];
}

const askIw = async (name: string): Promise<string> =>
  (await outputOf(['iw', 'dev', name, 'get', 'power_save']).catch(() => ({ stdout: '' }))).stdout;

export async function wifiFindings(facts: FactsRoot, powerSaveOf = askIw): Promise<readonly Finding[]> {
  const isActiveWifi = (name: string): boolean =>
    facts.exists(`/sys/class/net/${name}/wireless`) && facts.text(`/sys/class/net/${name}/operstate`) === 'up';
  const examine = async (subject: string): Promise<Finding> => {
    const [, state] = /Power save: (on|off)/.exec(await powerSaveOf(subject)) ?? [];
    const finding = { check: 'wifi', subject };
    const isMarkedOff = state === undefined && facts.exists(`/run/robonet/power-save-off.${subject}`);
    if (state === 'off' || isMarkedOff)
      return { ...finding, level: 'ok', text: `Wi-Fi power saving is off on ${subject}`, next: null };
    if (state === undefined)
      return {
        ...finding,
        level: 'notice',
        text: `Wi-Fi power saving may be on for ${subject}`,
        next: 'Install the package iw to check it.',
      };
    return {
      ...finding,
      level: 'warning',
      text: `Wi-Fi power saving is on for ${subject}, which delays packets, and can hide names and cause failovers`,
      next: `On a Raspberry Pi or a roboNet image, the agent turns it off within an hour. Elsewhere, run \`sudo iw dev ${subject} set power_save off\` after each boot.`,
    };
  };
  return Promise.all(facts.list('/sys/class/net').filter(isActiveWifi).map(examine));
}

/** The finding for a node whose links may cross the internet, but whose kernel does not probe the path's MTU. */
export const MTU_PROBING_OFF: Finding = {
  check: 'mtu',
  subject: 'tcp_mtu_probing',
  level: 'warning',
  text: 'TCP MTU probing is off, so a link to another site stalls if its path silently drops large packets',
  next: 'The agent turns it on when it starts, if it has the right. Otherwise set the sysctls net.ipv4.tcp_mtu_probing=2 and net.ipv4.tcp_mtu_probe_floor=1024, for a container on its host.',
};
