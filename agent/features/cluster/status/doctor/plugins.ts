/** What `doctor` says about the sandbox for plugins. */
import type { Mechanism, MissingMechanism } from '#agent/platform/sandbox/strict/mechanism.ts';
import type { Finding } from './report.ts';

export function pluginsFinding(mechanism: Mechanism | MissingMechanism): Finding {
  const about = { check: 'plugins', subject: 'plugins' };
  if (mechanism.kind === 'none')
    return { ...about, level: 'notice', text: `tiers 1 to 4 are disabled: ${mechanism.why}`, next: mechanism.next };
  const memory = mechanism.hasMemoryController ? '' : '; memory is limited for each process';
  return {
    ...about,
    level: 'ok',
    text: `tiers 1 to 4 are enabled, sandboxed by ${mechanism.kind}${memory}`,
    next: null,
  };
}
