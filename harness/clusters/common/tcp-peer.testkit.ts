/**
 * A host for the tests of TCP faults. It echoes what it receives, and prints a line for each event of a connection.
 * Each line of stdin is `NAME TEXT [ADDRESS [LOCAL_PORT]]`: it sends the text, on a new connection if it has an address.
 */
import { connect, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

const PORT = 7000;
const sockets = new Map<string, Socket>();
const print = (line: string): void => void process.stdout.write(`${line}\n`);
/** libuv reports a reset that directly follows data as the end of the stream. */
const onReset = (socket: Socket, listener: () => void): void => void socket.on('error', listener).on('end', listener);

createServer((socket) => {
  let last = '';
  print('accepted');
  onReset(socket, () => print(`server lost ${last}`));
  socket.on('data', (text) => {
    last = String(text);
    print(`server got ${last}`);
    socket.write(text);
  });
}).listen(PORT, () => print('ready'));

createInterface({ input: process.stdin })
  .on('close', () => process.exit())
  .on('line', (line) => {
    const [name = '', text = '', host, localPort] = line.split(' ');
    if (host !== undefined) {
      sockets.get(name)?.resetAndDestroy();
      const socket = connect({ host, port: PORT, localPort: Number(localPort ?? 0) }, () => print(`${name} connected`));
      socket.on('data', (echo) => print(`${name} got ${echo}`));
      onReset(socket, () => print(`${name} failed`));
      sockets.set(name, socket);
    }
    sockets.get(name)?.write(text);
  });
