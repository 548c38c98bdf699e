/**
 * Domain separation of everything that is signed or hashed. A signature covers `label ‖ 00 ‖ body`,
 * so bytes signed for one purpose never verify for another. A label is never reused with another meaning.
 */
import { concat, utf8 } from '#core/bytes/bytes.ts';

/** Labels of signed objects (docs/internals/protocols/hcth.md §3). */
export const LABELS = {
  inception: 'HCTH1:icp',
  rotation: 'HCTH1:rot',
  boot: 'HCTH1:boot',
  statement: 'HCTH1:stm',
  checkpoint: 'HCTH1:ck',
  binding: 'HCTH1:bind',
  genesis: 'HCTH1:gen',
  admission: 'HCTH1:adm',
  trustExport: 'HCTH1:exp',
  seal: 'HCTH1:seal',
  record: 'HCTH1:rec',
  request: 'HCTH1:req',
  decision: 'HCTH1:qc',
  outcome: 'HCTH1:out',
  seats: 'HCTH1:seat',
  backing: 'HCTH1:back',
  scores: 'HCTH1:scores',
  report: 'HCTH1:report',
} as const;

export type Label = (typeof LABELS)[keyof typeof LABELS];

const ZERO = new Uint8Array(1);

const PREFIXES: ReadonlyMap<string, Uint8Array> = new Map(
  Object.values(LABELS).map((label) => [label, concat(utf8(label), ZERO)]),
);

/**
 * Returns a label followed by a zero byte, as the prefix of data that is signed or hashed. The result may be shared, so
 * do not modify it.
 */
export function labelled(label: string): Uint8Array {
  return PREFIXES.get(label) ?? concat(utf8(label), ZERO);
}
