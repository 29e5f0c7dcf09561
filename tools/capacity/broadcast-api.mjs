import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

/** Serves the API of the guide's chat server, and returns the function that delivers a message to its subscribers. */
export function serveBroadcasts(address, publish) {
  const subscribers = new Set();
  createServer(async (request, response) => {
    if (request.method === 'GET') {
      subscribers.add(response);
      response.on('close', () => subscribers.delete(response)).flushHeaders();
      return;
    }
    try {
      await publish(await text(request));
      response.end();
    } catch (error) {
      response.writeHead(503).end(String(error));
    }
  }).listen(8080, address);
  return (message) => {
    for (const subscriber of subscribers) subscriber.write(`${message}\n`);
  };
}
