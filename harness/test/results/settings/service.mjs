/** Prints its secrets without their names, so that hearsay must have learnt them. Crashes after a restart. */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const read = (path) => readFileSync(path, 'utf8').trim();
process.loadEnvFile(new URL('.env', import.meta.url));
const { NAME, PEERS, IS_BACK, API_TOKEN, DATABASE_URL } = process.env;
const secrets = [
  API_TOKEN,
  new URL(DATABASE_URL).password,
  JSON.parse(read(new URL('config/production.json', import.meta.url))).mail.password,
  read(process.argv[2].split('=')[1]),
  JSON.parse(read('written.json')).db.password,
  read('initial.conf').split(' ').at(-1),
  read('copied.yaml').split(' ').at(-1),
];
// hearsay can know this one only by its name.
const message = `${secrets.join(' ')} session_token=${[...API_TOKEN].reverse().join('')}`;
process.stdout.write(`INFO starting with ${message}\n`);

const view = JSON.stringify(Object.fromEntries([NAME, ...PEERS.split(',')].map((name) => [name, 'alive'])));
createServer((_, response) => {
  response.end(view);
  if (IS_BACK === 'true') throw new Error(`login failed for ${message}`);
}).listen(8080);
