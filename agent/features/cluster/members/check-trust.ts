/** `trust --verify FILE`: verifies an exported trust history offline, without an agent. A failure is reported with its file, line and path. */
import { LineCounter, parseDocument } from 'yaml';
import { counted } from '#agent/platform/contract/answers.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { createNodeCrypto } from '#core/node/crypto.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { checkTrustExport, type ExportFault, type ExportVerdict } from '#mesh/trust/export/check-export.ts';
import type { ItemPath } from '#mesh/trust/export/read-export.ts';
import { scoreNumber } from '#mesh/trust/score.ts';

const EXPORT_BYTES_MAX = 4 * 1024 * 1024;

/** The output of `--verify` for a valid document. */
export interface TrustCheck {
  readonly score: number;
  readonly level: number;
  readonly observer: string;
  readonly peer: string;
  readonly verified: Extract<ExportVerdict, { kind: 'consistent' }>['verified'];
  /** The lines to print: the explanation of the score, then what was verified. */
  readonly lines: readonly string[];
}

const TITLES: Readonly<Record<ExportFault, string>> = {
  malformed: 'not a trust export',
  identity: 'an identity is invalid',
  history: 'the history is invalid',
  evidence: 'the signed evidence is invalid',
  signature: 'the signature is invalid',
  result: 'the score does not match the history',
};

/** Verifies a file, or standard input for `-`. Throws a fault that names the first invalid item. */
export function checkTrustFile(file: string): TrustCheck {
  const text = readText(file);
  const verdict = checkTrustExport(createNodeCrypto(), parseJson(file, text));
  if (verdict.kind === 'refused') {
    const { fault, at, why } = verdict;
    throw new Fault(
      ERROR_CODE.invalidTrustExport,
      `${file}${lineOf(text, at)}: ${TITLES[fault]}: ${at.length === 0 ? '' : `${placeText(at)}: `}${why}`,
    );
  }
  const { score, level, observer, peer, verified } = verdict;
  const conclusion = `Valid: ${observer} trusts ${peer} with ${scoreNumber(score).toFixed(4)} (level T${level}).`;
  const counts = `Verified: the chain of ${counted(verdict.events, 'event')}, ${counted(verified.rotations, 'rotation')}, ${counted(verified.boots, 'boot event')}, ${counted(verified.statements, 'statement')} and ${counted(verified.checkpoints, 'checkpoint')} of both, ${counted(verified.proofs, 'proof')} against the peer, the observer's signature; the score was recomputed.`;
  return { score: scoreNumber(score), level, observer, peer, verified, lines: [...verdict.lines, counts, conclusion] };
}

function readText(file: string): string {
  const read = readTextFile(file, EXPORT_BYTES_MAX);
  if (read.kind === 'text') return read.text;
  throw new Fault(ERROR_CODE.inputFileUnreadable, `${file === '-' ? 'standard input' : file}: ${read.why}`);
}

function parseJson(file: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Fault(ERROR_CODE.inputFileUnreadable, `${file} is not JSON: ${messageOf(error)}`, { cause: error });
  }
}

/** Formats a path into the document as `jq` writes it, such as `peer.checkpoints[1]`. */
function placeText(at: ItemPath): string {
  return at.map((step, index) => (typeof step === 'number' ? `[${step}]` : index === 0 ? step : `.${step}`)).join('');
}

/**
 * Returns a suffix such as `:17` with the line where the item, or its nearest parent, begins; empty if unknown. Uses
 * the YAML parser, which accepts JSON and tracks positions.
 */
function lineOf(text: string, at: ItemPath): string {
  const counter = new LineCounter();
  const document = parseDocument(text, { lineCounter: counter, prettyErrors: false, uniqueKeys: false });
  for (let length = at.length; length > 0; length -= 1) {
    const node: unknown = document.getIn(at.slice(0, length), true);
    if (typeof node !== 'object' || node === null || !('range' in node) || !Array.isArray(node.range)) continue;
    const start: unknown = node.range[0];
    if (typeof start === 'number') return `:${counter.linePos(start).line}`;
  }
  return '';
}
