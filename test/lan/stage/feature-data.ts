/** Data in every feature that stores some, written with the commands of b4890c2d, and the checks that it is all there. */
import { expect } from 'vitest';
import type { Host } from '../lab/host/host.ts';
import { shell } from './plugins.ts';

const WORKFLOW = `name: note
inputs: { tag: none }
triggers: [{ cron: '0 3 * * *' }]
steps:
  first: { run: 'echo \${{ inputs.tag }}' }`;

const PATIENT = { timeout: 90_000, interval: 1_000 };

/** `laptop` has the admin's key, and `attic` runs the workloads. */
export async function writeFeatureData(laptop: Host): Promise<void> {
  await shell(
    laptop,
    `robonet kv put garden/pump on
    robonet config set tasks_per_user 9; robonet node label attic room=roof
    seq 3000 | robonet store put - photos/cat.jpg; seq 4000 | robonet store put - photos/cat.jpg; echo small | robonet store put - photos/note.txt
    seq 5000 | robonet store put - photos/deleted.jpg; robonet store rm photos/deleted.jpg
    robonet store backup /root/backup
    robonet store s3; robonet store s3 --env > /root/s3.env
    robonet forge api > /root/forge.env
    robonet run --on attic --output out.txt --to-store results -- sh -c 'echo result | tee out.txt'`,
  );
  await shell(
    laptop,
    `robonet node allow attic secrets; printf hunter2 | robonet secret set token --on attic
    robonet service run web --on attic --port 8080 --health / --secret T=token --yes -- sh -c 'echo "$T" > index.html; echo start >> starts; exec busybox httpd -f -p 8080'
    robonet worker start primes --on attic -- factor {}; robonet pool submit primes 91 --id done --wait; robonet pool submit later 35 --id waiting
    cat > note.yaml <<'END'\n${WORKFLOW}\nEND
    robonet workflow apply note.yaml; robonet workflow run note --input tag=before
    printf 'rules:\\n  - { name: swapping, when: memory > 99.9, for: 1h }\\n' > alerts.yaml; robonet alerts apply alerts.yaml
    robonet plugin new greet; robonet plugin install ./greet --on attic`,
  );
}

/** Every feature returns its data and takes new work. */
export async function expectFeatureData(host: Host, attic: Host): Promise<void> {
  const prints = (script: string, expected: RegExp): Promise<void> =>
    expect.poll(() => shell(host, script), { ...PATIENT, message: script }).toMatch(expected);
  await prints('robonet kv get garden/pump', /^on$/);
  await prints('robonet config get tasks_per_user; robonet run --needs room=roof -- hostname', /\b9\b[^]*attic$/);
  await prints(
    'robonet store get photos/cat.jpg - | cmp - <(seq 4000); robonet store get photos/note.txt -',
    /^small$/,
  );
  await prints(
    'robonet store versions photos/cat.jpg; robonet store versions photos/deleted.jpg',
    /18\.5 KiB[^]*13\.6 KiB[^]*23\.3 KiB/,
  );
  await prints('robonet store get results/out.txt -; robonet tasks', /^result\n[^]*tee out\.txt/);
  await prints(`busybox wget -qO- http://${attic.address}:8080/; robonet service list`, /^hunter2\n[^]*1\/1/);
  await prints(
    'robonet pool jobs primes done; robonet pool jobs later waiting; robonet pool submit primes 15 --wait',
    /91: 7 13[^]*35[^]*15: 3 5$/,
  );
  await prints('robonet workflow run note --input tag=after; robonet workflow logs note', /after/);
  await prints('robonet alerts rules', /swapping/);
  await prints('robonet run --skill greet Ada', /^Hello, Ada, from attic$/);
}

/** The credentials and the backup that the laptop was given still hold. */
export async function expectLaptopData(laptop: Host): Promise<void> {
  await shell(
    laptop,
    'robonet store s3 --env | grep AWS_SECRET | grep -Ff - /root/s3.env; robonet backup restore --from /root/backup --dry-run',
  );
}
