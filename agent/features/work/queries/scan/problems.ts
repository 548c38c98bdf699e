/** The high-risk findings of this node's last scan, for `robonet status`. */
import { hash } from 'node:crypto';
import { acceptance, acceptedRisks } from '#agent/features/cluster/status/public/risks.ts';
import { counted } from '#agent/platform/contract/answers.ts';
import type { Platform, Problem } from '#agent/platform/feature.ts';
import { advise } from '#core/errors/advice.ts';
import { remedy } from '#agent/platform/health/remedy.ts';
import { SCAN_FILE } from './finding.ts';
import { scanRecord } from './history.ts';

const CODE = 'SECURITY_FINDING';

/**
 * Returns a problem if this node's last scan has high-risk findings that are not accepted. The problem names no
 * finding, because a viewer may read problems but not scans.
 */
export function scanProblems(platform: Platform): readonly Problem[] {
  const { aid, name } = platform.members.self();
  const { findings = {} } = platform.state.file(SCAN_FILE).readJson((json) => scanRecord.parse(json)).value ?? {};
  const accepted = acceptedRisks(platform, CODE);
  const risks = Object.entries(findings)
    .filter(([, { highRiskSince }]) => highRiskSince !== undefined)
    .map(([key, { digest, highRiskSince }]) => hash('sha256', [aid, key, digest, highRiskSince].join()).slice(0, 16))
    .filter((risk) => !accepted.includes(risk));
  if (risks.length === 0) return [];
  const scan = remedy('reads', `ask security --on ${name}`, ['ask', { question: 'security', on: [name] }], {
    role: 'user',
  });
  const advice = advise`Fix what ${scan} lists and scan again. To leave it as it is, run ${acceptance(CODE)}.`;
  const text = `the last security scan has ${counted(risks.length, 'high-risk finding')}`;
  return [{ code: CODE, severity: 'warning', text, risks, ...advice }];
}
