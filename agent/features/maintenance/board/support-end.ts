/** When this machine's system stops getting security updates. */
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { advise } from '#core/errors/advice.ts';
import { DAY, type Millis } from '#core/time/time.ts';

const WARNING_MS = 183 * DAY;

/** The last day of free security updates, by `ID` and `VERSION_ID` of os-release. From Debian's package distro-info-data. */
const SUPPORT_ENDS: Readonly<Record<string, string>> = {
  'debian 10': '2024-06-30',
  'debian 11': '2026-08-31',
  'debian 12': '2028-06-30',
  'debian 13': '2030-06-30',
  'ubuntu 20.04': '2025-05-29',
  'ubuntu 22.04': '2027-06-01',
  'ubuntu 24.04': '2029-05-31',
  'ubuntu 25.04': '2026-01-15',
  'ubuntu 25.10': '2026-07-09',
  'ubuntu 26.04': '2031-05-29',
  'ubuntu 26.10': '2027-07-15',
};
/**
 * The last day of backports, which close when long-term support begins. The Raspberry Pi system image takes its kernel
 * from them.
 */
const BACKPORTS_ENDS: Readonly<Record<string, string>> = { 'debian 13': '2028-08-09' };
const KERNEL_PREFERENCES = '/etc/apt/preferences.d/kernel';

interface SupportEnd {
  /** The system or kernel whose support ends, such as "Debian GNU/Linux 13 (trixie)". */
  readonly subject: string;
  readonly date: string;
}

function supportEndOf(facts: FactsRoot): SupportEnd | undefined {
  const release = facts.text('/etc/os-release') ?? facts.text('/usr/lib/os-release') ?? '';
  const field = (name: string): string | undefined => new RegExp(`^${name}=["']?([^"'\\n]+)`, 'm').exec(release)?.[1];
  const system = `${field('ID') ?? ''} ${field('VERSION_ID') ?? ''}`;
  const subject = field('PRETTY_NAME') ?? system;
  const hasBackportsKernel = facts.text(KERNEL_PREFERENCES)?.includes(`n=${field('VERSION_CODENAME') ?? ''}-backports`);
  const kernelDate = hasBackportsKernel === true ? BACKPORTS_ENDS[system] : undefined;
  if (kernelDate !== undefined) return { subject: `the kernel of ${subject}`, date: kernelDate };
  const date = field('SUPPORT_END') ?? SUPPORT_ENDS[system];
  return date === undefined ? undefined : { subject, date };
}

/** Returns when this system's security updates end. Undefined if that is more than half a year away, or unknown. */
export function nearSupportEnd(facts: FactsRoot, now: Millis): SupportEnd | undefined {
  const end = supportEndOf(facts);
  return end !== undefined && Date.parse(end.date) - now <= WARNING_MS ? end : undefined;
}

export function supportProblems(platform: Platform, facts: FactsRoot): readonly Problem[] {
  const code = 'SYSTEM_SUPPORT_ENDING';
  const now = platform.clock.wall();
  const end = nearSupportEnd(facts, now);
  if (end === undefined) return [];
  const hasEnded = now > Date.parse(end.date) + DAY;
  // An owner who has accepted the warning is warned once more when the date has passed.
  const risk = `${platform.members.self().name} ${hasEnded ? 'since' : 'until'} ${end.date}`;
  if (acceptedRisks(platform, code).includes(risk)) return [];
  return [
    {
      code,
      severity: 'warning',
      trustsClock: true,
      risks: [risk],
      text: hasEnded
        ? `${end.subject} has had no security updates since ${end.date}`
        : `${end.subject} gets security updates only until ${end.date}`,
      ...advise`Move the node to a newer system, as the manual's guide "Move to the next Debian release" describes, or keep it with ${acceptance(code)}.`,
    },
  ];
}
