/** Cards and a phone make a whole mesh. The boards have the image's units and packages; `npm run test:images` boots the image itself. */
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { waitFor } from './lab/wait-for.ts';
import { boardWithCard } from './stage/card.ts';
import { robonetOk, statusOf } from './stage/documents.ts';
import { inspect, PHONE_HOST, PhoneOwner, press } from './stage/first-card.ts';
import { useLan } from './stage/lan.ts';
import { laptopPrograms } from './stage/programs.ts';
import { shellOn } from './stage/recorded-app.ts';

vi.setConfig({ testTimeout: 900_000, hookTimeout: 600_000 });
const BOARDS = { attic: 11, shed: 12, porch: 13 };
/** `first` is the board that has started the mesh, and `second` the one that has not. */
let owner, page, first, second, record;

const lan = useLan(
  () => [
    PHONE_HOST,
    { name: 'laptop', maker: 'dell', programs: laptopPrograms() },
    boardWithCard('attic', BOARDS.attic),
    boardWithCard('shed', BOARDS.shed),
  ],
  async () => {
    owner = new PhoneOwner(lan.host('phone'), 150_000);
  },
);
const onLaptop = (script) => shellOn(lan.host('laptop'), script);
const until = (what, look) =>
  waitFor(
    what,
    { withinMs: 300_000, everyMs: 5_000, evidence: () => onLaptop('robonet status --verbose || true') },
    look,
  );

afterEach(async ({ task }) => {
  if (task.result.state === 'fail') process.stderr.write(await owner.evidence());
});
afterAll(() => owner?.close());

async function askToJoin(board) {
  const setup = await owner.open('http://robonet.local');
  // The mesh answers for this name until the card has started.
  await until('the card answers', async () => {
    await setup.reload();
    return (await setup.innerText('main')).includes((await statusOf(board)).self.fingerprint);
  });
  await inspect(setup, 'join');
  await press(setup, 'Join the mesh home');
  await setup.getByText('Confirm it in your mesh').waitFor();
  await setup.close();
}

test('two blank cards make one mesh, even if both are told to start one, and only its claimant becomes the admin', async () => {
  const boards = ['attic', 'shed'].map(lan.host);
  const openAll = () => Promise.all(boards.map(({ name }) => owner.open(`http://${name}.local`)));
  await inspect(await owner.open('http://robonet.local'), 'setup');
  const pages = await openAll();
  const strangers = await openAll();
  const meshes = () => Promise.all(boards.map(async (board) => (await statusOf(board)).mesh?.name));
  expect(await meshes()).toEqual([undefined, undefined]);

  await Promise.all(pages.map((each) => press(each, 'Start a new mesh')));
  for (const each of pages) await each.getByText(/Trust this mesh|has just started a mesh|already in use/).waitFor();
  const founded = await meshes();
  expect(founded.filter(Boolean)).toEqual(['home']);
  const winner = founded.indexOf('home');
  first = boards[winner];
  second = boards[1 - winner];

  const stranger = strangers[winner];
  const [response] = await Promise.all([stranger.waitForEvent('response'), press(stranger, 'Start a new mesh')]);
  expect(response.status()).toBeGreaterThanOrEqual(400);
  const link = pages[winner].url();
  page = await owner.becomeAdmin(pages[winner]);
  const late = await owner.open(link);
  await late.getByText(/already used/).waitFor();
  await late.close();
  expect((await robonetOk(first, ['operator', 'list'])).operators).toMatchObject([{ name: 'phone', role: 'admin' }]);
});

test('the phone installs an app with a password from a registry on the LAN', async () => {
  await owner.installNotes(page);
  record = await owner.readNotes();
  expect(record).toMatch(/^hunter22 [\w-]{36}/);
  expect(await owner.readNotes(`http://${first.address}:53`)).toBe(record);
});

test('the second card asks to join, and is confirmed on the page', async () => {
  await askToJoin(second);
  await page.goto('https://home.local/#/approvals');
  await press(page, `Confirm ${second.name}`);
  await inspect(page, 'confirm');
  await press(page.getByRole('dialog'), 'Confirm');
  expect(await owner.outcome(page)).toContain('Confirmed');
});

test('a laptop becomes an operator, and the card that it writes needs no other step', async () => {
  await page.goto('https://home.local/#/devices');
  await press(page, 'Add a computer');
  await page
    .getByRole('dialog')
    .getByLabel('Key')
    .fill(await onLaptop('robonet operator key'));
  await page.keyboard.press('Enter');
  await page.getByRole('dialog').getByRole('button', { name: 'Add a computer' }).click();
  await onLaptop(await page.getByText(/^robonet context add/).innerText());
  await page.reload();
  await onLaptop('mkdir /media/card; touch /media/card/robonet.yaml; provision image --personalise /media/card');
  await lan.lab.addHost(boardWithCard('porch', BOARDS.porch, await onLaptop('cat /media/card/robonet.yaml')));
  // The app started on one node, and so without the sync gate.
  await until('`status` offers the restart', async () =>
    (await statusOf(first)).problems.some(({ code }) => code === 'VOLUME_RESTART_NEEDED'),
  );
  await onLaptop('robonet app restart notes --yes');
  await until('the app survives the loss of any node', async () => {
    const { availability } = await statusOf(first);
    return availability.find(({ service }) => service === 'notes').survives.length === 3;
  });
  await until('both cards can read the password', async () =>
    (await robonetOk(first, ['secret', 'list'])).secrets.some(
      ({ name, sharedWith }) => name.startsWith('app.notes.') && sharedWith.length === 2,
    ),
  );
});

test("without the holder's card, the app has its password and its record", async () => {
  await first.powerCut();
  expect(await owner.readNotes()).toBe(record);
});

test('its board with a new card gets its name, its vote and the app back with one confirmation', async () => {
  const board = await lan.lab.addHost(boardWithCard('reflashed', BOARDS[first.name]));
  await askToJoin(board);
  await page.goto('https://home.local/#/approvals');
  await page.reload();
  await press(page, /^Restore its place/);
  await page
    .getByRole('dialog')
    .getByText(/move notes back/)
    .waitFor();
  await inspect(page, 'restore');
  await press(page.getByRole('dialog'), /^Restore its place/);
  expect(await owner.outcome(page)).toContain(`${first.name} has its place back`);
  await until('it votes', async () => (await statusOf(board)).self.voter);
  expect((await statusOf(board)).self.name).toBe(first.name);
  expect(await owner.readNotes(`http://${board.address}:53`)).toBe(record);
});
