import type { FactsRoot } from './facts-root.ts';

/**
 * Returns what a reboot loses if the root file system is an overlay in memory: the agent's state too, or only changes
 * of the system. raspi-config uses the package overlayroot since Bookworm, and its own `boot=overlay` before. A
 * container's overlay is on a disk, and does not count.
 */
export function lostByOverlay(facts: FactsRoot): 'state' | 'system' | undefined {
  const mounts = (facts.text('/proc/self/mounts') ?? '').split('\n').map((line) => line.split(' '));
  const mountOf = (path: string): readonly string[] | undefined =>
    mounts
      .filter(([, point = '']) => point === '/' || `${path}/`.startsWith(`${point}/`))
      .sort(([, a = ''], [, b = '']) => a.length - b.length)
      .at(-1);
  const [, , type, options = ''] = mountOf('/') ?? [];
  const [, upper = '/'] = /upperdir=([^,]+)/.exec(options) ?? [];
  const [, upperPoint = '', upperType] = mountOf(upper) ?? [];
  const isInMemory = upperType === 'tmpfs' && !/^\/(?:run|tmp)\b/.test(upperPoint);
  const isRequested = /\b(?:overlayroot=tmpfs|boot=overlay)/.test(facts.text('/proc/cmdline') ?? '');
  if (type !== 'overlay' || !(isInMemory || isRequested)) return undefined;
  return mountOf(facts.statePath)?.[2] === 'overlay' ? 'state' : 'system';
}
