/** Reports the package sources that the last update had to leave out. */
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import type { FactsRoot } from '#agent/lib/facts/facts-root.ts';
import type { Platform } from '#agent/platform/feature.ts';
import type { Problem } from '#agent/platform/health/health.ts';
import { advise } from '#core/errors/advice.ts';

/** The file that lists the package sources that failed. `refresh_lists` in core/node/shell/apt.sh writes it. */
const FAILED_SOURCES = '/var/lib/apt/robonet-failed-sources';

/** Returns the address and suite of each package source that failed in the last update. */
export function failedSources(facts: FactsRoot): readonly string[] {
  return (facts.text(FAILED_SOURCES) ?? '').split('\n').filter((line) => line !== '');
}

export function sourceProblems(platform: Platform, facts: FactsRoot): readonly Problem[] {
  const code = 'PACKAGE_SOURCE_FAILING';
  return failedSources(facts).flatMap((source): Problem[] => {
    const risk = `${platform.members.self().name} ${source}`;
    if (acceptedRisks(platform, code).includes(risk)) return [];
    return [
      {
        code,
        severity: 'warning',
        subject: source,
        risks: [risk],
        text: `the package source ${source} failed in the last update, so its packages get no updates`,
        ...advise`The next update tries it again. If it is gone, correct or remove it in /etc/apt, or do without it with ${acceptance(code)}.`,
      },
    ];
  });
}
