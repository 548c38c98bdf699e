/** Records that the owner accepts the risks that a problem names now. A later risk with the same code is reported. */
import * as z from 'zod';
import type { Api, OutputOf, ParsedInputOf } from '#agent/platform/contract/contract.ts';
import type { Principal } from '#agent/platform/contract/principal.ts';
import type { OverviewItem, Platform, Problem } from '#agent/platform/feature.ts';
import { advise, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { ACCEPTED_KEYS } from './public/risks.ts';

/** The most accepted risks that are stored for one problem code. The oldest are dropped. */
const RISKS_MAX = 500;

export async function acceptRisks(
  { store }: Platform,
  problems: readonly Problem[],
  { code: typed, undo, dryRun }: ParsedInputOf<Api['status.accept']>,
  principal: Principal,
): Promise<OutputOf<Api['status.accept']>> {
  const code = typed.toUpperCase().replaceAll('-', '_');
  const accepted = store.at(ACCEPTED_KEYS, z.array(z.string()));
  const before = (await accepted.get(code))?.value;
  if (undo) {
    const codes = accepted.local.list('').entries.map(({ key }) => key);
    if (before === undefined) throw refusal(`${code} is not accepted`, codes);
    if (dryRun) return { code, texts: [], request: null };
    const { request } = await accepted
      .as(principal)
      .requestApproval({ writes: [{ kind: 'delete', key: code }] }, 'report a risk');
    return { code, texts: [], request };
  }
  const acceptable = problems.filter(({ risks }) => risks !== undefined);
  const matching = acceptable.filter((problem) => problem.code === code);
  if (matching.length === 0)
    throw refusal(
      `no problem ${code} can be accepted now`,
      acceptable.map((problem) => problem.code),
    );
  const risks = new Set([...(before ?? []), ...matching.flatMap((problem) => problem.risks ?? [])]);
  const texts = matching.map(({ text }) => text);
  if (dryRun) return { code, texts, request: null };
  const writes = [{ kind: 'put', key: code, value: [...risks].slice(-RISKS_MAX) }] as const;
  const { request } = await accepted.as(principal).requestApproval({ writes }, 'accept a risk');
  return { code, texts, request };
}

/** Returns the overview item that lists the accepted risks. Only `status --verbose` prints it. */
export function acceptedOverview({ store }: Platform): readonly OverviewItem[] {
  const { entries } = store.at(ACCEPTED_KEYS, z.array(z.string())).local.list('');
  const lines = entries.map(
    ({ key }) => `${key} is accepted; \`robonet status accept ${key} --undo\` reports it again`,
  );
  return lines.length === 0 ? [] : [{ name: 'accepted', value: lines.length, text: '', lines }];
}

function refusal(cause: string, codes: readonly string[]): Fault {
  const next =
    codes.length === 0 ? advise`See ${listing('status')}.` : `Name one of ${[...new Set(codes)].join(', ')}.`;
  return new Fault(ERROR_CODE.invalidCommandLine, cause, { next });
}
