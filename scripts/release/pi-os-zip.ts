/** The files that turn a Raspberry Pi OS card into a node. None of them replaces a file that Imager writes. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AGENT_NAME, BOOT_COMMAND, SETUP_NAME, setupScript } from '#provisioner/image/card/setup-script.ts';
import { seedText } from '#provisioner/seed/seed-text.ts';

/** With Imager's instance id, cloud-init reads no file of a card that has booted. Only cmdline.txt holds it, and that differs on each card. */
const NOTE = `These files make this Raspberry Pi OS card a roboNet node at its next boot.

If the card has never booted, eject it and start the Pi.

If the card has booted before, it ignores these files until you do this:
1. Open cmdline.txt on this drive in a text editor.
2. Find "ds=nocloud;i=rpi-imager-" with a number, and shorten that word to "ds=nocloud".
3. Keep everything on one line, and save the file.
Your user, your Wi-Fi and your files stay.
`;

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
    'robonet-readme.txt': NOTE,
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
