/** A bundle is one text file, so that its owner can read it on a phone before sharing it. */
import { printable } from '#core/terminal/table.ts';
import type { Section } from './contract.ts';

export const CONTENTS_NOTE =
  "Secrets are masked, and apps' settings and data are left out. It names your nodes, apps, networks and addresses, so read it before you share it.";

export function fileNameAt(wall: number): string {
  return `robonet-support-${new Date(wall).toISOString().slice(0, 19).replaceAll(':', '')}.txt`;
}

export function textOfSection({ title, text, isMissing }: Section): string {
  const lines = [`== ${title}${isMissing ? ' (not collected)' : ''}`, ...text.trimEnd().split('\n')];
  return `${lines.map((line) => printable(line)).join('\n')}\n\n`;
}
