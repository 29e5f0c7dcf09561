/** The adapter that `init` writes for a service with an HTTP API. */

/** Paths are relative to the adapter. */
export type Launch =
  | {
      readonly type: 'script';
      /** A name on the PATH, or a path. */
      readonly interpreter: string;
      readonly script: string;
      readonly hooks?: readonly (readonly [flag: string, path: string])[];
    }
  | { readonly type: 'go'; readonly program: string; readonly source: string; readonly help: string }
  | { readonly type: 'process'; readonly program: string }
  | { readonly type: 'image' };

const located = (path: string): string => `fileURLToPath(new URL(${stringLiteral(path)}, import.meta.url))`;

function programLines(name: string, launch: Launch): string {
  switch (launch.type) {
    case 'script':
      return `program: ${(launch.interpreter.includes('/') ? located : stringLiteral)(launch.interpreter)},`;
    case 'go':
      return `program: ${stringLiteral(launch.program)},\n  go: ${stringLiteral(launch.source)},`;
    case 'process':
      return `// A name on the PATH, unless hearsay.yaml has \`binary\`. It must stay in the foreground.\n  program: ${stringLiteral(launch.program)},`;
    case 'image':
      return `program: '${name}',\n  // '' runs the image's own command, and ignores \`args\`. To pass them, name the executable in the image.\n  inImage: { program: '' },`;
  }
}

export function adapterText(name: string, launch: Launch, docs: string): string {
  const script =
    launch.type === 'script'
      ? [
          ...(launch.hooks ?? []).map(([flag, path]) => `'${flag}', ${located(path)}`),
          ...(launch.interpreter === 'java' ? ["'-jar'"] : []),
          located(launch.script),
        ].join(', ')
      : '';
  return `// Tells hearsay how to start a member and talk to it. The guide is ${docs}/guide/your-service.md.
${script && "import { fileURLToPath } from 'node:url';\n"}
const PORT = 8080;
const DETECTION_MS = ${launch.type === 'go' ? '12_000' : '8000'};

/** @type {import('hearsay/system').Adapter} */
export default {
  name: '${name}',
  ${programLines(name, launch)}

  // 1. Start a member, such as n1. It has its own address with all ports, and an empty working directory.
  //    \`others\` lists the other members as { name, address }. Any of them may be down.${launch.type === 'go' ? launch.help : ''}
  command: ({ name, address, others }) => ({
    args: [${script}],
    // To write a configuration file into that directory, add files: { 'config.json': JSON.stringify({ name }) },
    environment: {
      NAME: name,
      HOST: address,
      PORT: String(PORT),
      PEERS: others.map((other) => \`\${other.address}:\${PORT}\`).join(','),
    },
  }),

  connect({ name, address, others }) {
    const request = async (path, options) => {
      const response = await fetch(\`http://\${address}:\${PORT}\${path}\`, { signal: AbortSignal.timeout(2000), ...options });
      if (response.ok || (response.status === 404 && ['GET', 'DELETE'].includes(options?.method))) return response;
      throw new Error(\`\${path}: status \${response.status}\`);
    };
    // Accepts a member's name, its address, or ADDRESS:PORT.
    const nameOf = (id) => [{ name, address }, ...others].find((each) => each.address === id.split(':')[0])?.name ?? id;
    return {
      // 2. Return the member's view, such as { n1: 'alive', n2: 'suspect', n3: 'dead' }. An unlisted member counts as dead.
      async view() {
        const members = await (await request('/members')).json();
        const entries = members.map((member) => [nameOf(member.name), member.status]);
        return { [name]: 'alive', ...Object.fromEntries(entries) };
      },
      // Optional: if the service replicates keys, adapt this and add 'register' to \`workloads\`. Values are strings.
      // If it has no deletes, return { type: 'fail', error: 'unsupported' } for them.
      // If it delivers messages instead, take \`operate\` and \`onDelivery\` from the guide, and add 'broadcast'.
      async operate(f, { key, value }) {
        const method = { read: 'GET', write: 'PUT', delete: 'DELETE' }[f];
        const response = await request(\`/kv/\${encodeURIComponent(key)}\`, { method, body: f === 'write' ? value : undefined });
        const text = await response.text();
        return f === 'read' ? { type: 'ok', value: { value: response.ok ? text : null } } : { type: 'ok' };
      },
      close() {},
    };
  },
  workloads: ['membership'],

  // 3. The longest that the service may take to detect a crash, and to agree after a fault. Derive both from its timeouts.
  bounds: () => ({ detectionMs: DETECTION_MS, convergenceMs: 30_000 }),
  // The length of a run. A partition lasts half of it, which must be enough to detect it.
  usualTimeMs: 2.5 * DETECTION_MS,
  usualMembers: 3,
};
`;
}

export const stringLiteral = (text: string): string =>
  /^[\w ./@~+-]*$/.test(text) ? `'${text}'` : JSON.stringify(text);
