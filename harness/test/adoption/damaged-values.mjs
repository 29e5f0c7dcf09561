// deliveries.mjs for a service that cannot carry values of over 100 bytes.
import adapter from './deliveries.mjs';

const DAMAGES = {
  truncate: (text) => text.slice(0, 100),
  alter: (text) => `${text.slice(0, 100)}!${text.slice(101)}`,
  reject() {
    throw new Error('payload exceeds 100 bytes');
  },
};

export default {
  ...adapter,
  settings: {
    ...adapter.settings,
    damage: { default: 'reject', values: Object.keys(DAMAGES), unit: '', doc: 'a seeded bug', source: 'own' },
  },
  claims: [...adapter.claims, { property: 'lost-writes', strength: 'guaranteed', statement: 'none', source: 'own' }],
  connect(member) {
    const client = adapter.connect(member);
    const damage = (text) => (text?.length > 100 ? DAMAGES[member.settings.damage](text) : text);
    return {
      ...client,
      operate: async (f, value) =>
        client.operate(f, f === 'broadcast' ? damage(value) : { ...value, value: damage(value.value) }),
    };
  },
};
