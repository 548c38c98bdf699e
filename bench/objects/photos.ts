/** A folder of photos, stored with `robonet store put`, and with rclone in Garage. Both have their default settings. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runChecked } from '#test/lan/lab/command.ts';
import { BUCKET, REGION, type S3Access } from './client.ts';

const PHOTO_BYTES = 200_000;
const PATIENCE = { timeoutMs: 1_800_000 };

export function writePhotos(folder: string, count: number): void {
  mkdirSync(folder, { recursive: true });
  for (let index = 0; index < count; index += 1) writeFileSync(join(folder, `${index}.jpg`), randomBytes(PHOTO_BYTES));
}

export async function putWithRobonet(program: string, socket: string, folder: string, name: string): Promise<void> {
  await runChecked([program, '--socket', socket, 'store', 'put', folder, name], PATIENCE);
}

export async function putWithRclone(access: S3Access, folder: string, name: string): Promise<void> {
  const options = [
    '--s3-provider=Other',
    `--s3-region=${REGION}`,
    `--s3-endpoint=http://127.0.0.1:${access.port}`,
    `--s3-access-key-id=${access.accessKeyId}`,
    `--s3-secret-access-key=${access.secretAccessKey}`,
    '--s3-no-check-bucket',
  ];
  await runChecked(['env', '-i', '/usr/bin/rclone', 'copy', ...options, folder, `:s3:${BUCKET}/${name}`], PATIENCE);
}
