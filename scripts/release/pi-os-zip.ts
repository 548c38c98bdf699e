/** The files that turn a Raspberry Pi OS card into a node. None of them replaces a file that Imager writes. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AGENT_NAME, BOOT_COMMAND, SETUP_NAME, setupScript } from '#provisioner/image/card/setup-script.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';

/**
 * Writes the zip file that adds the agent to a Raspberry Pi OS SD card. `agent` is the path of the gzipped executable,
 * and `zip` must be an absolute path.
 */
export function writePiOsZip(agent: string, zip: string): void {
  const texts = {
    // A `bootcmd` here would be overridden by one in Imager's user-data.
    'vendor-data': `#cloud-boothook\n#!/bin/sh\n${BOOT_COMMAND}\n`,
    [SETUP_NAME]: setupScript({ wifiCountry: undefined, enableSsh: false, enableMemoryController: true }),
    'robonet.yaml': seedText({}),
  };
  const folder = mkdtempSync(join(tmpdir(), 'robonet-card-'));
  try {
    for (const [name, text] of Object.entries(texts)) writeFileSync(join(folder, name), text);
    copyFileSync(agent, join(folder, AGENT_NAME));
    execFileSync('zip', ['-q', '-0', '-X', zip, ...Object.keys(texts), AGENT_NAME], { cwd: folder });
  } finally {
    rmSync(folder, { recursive: true });
  }
}
