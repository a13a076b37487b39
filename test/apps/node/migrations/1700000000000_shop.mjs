// For node_pg_migrate.mjs.
export function up(m) {
  const orders = { schema: 'shop', name: 'orders' };
  m.createExtension('uuid-ossp', { ifNotExists: true });
  m.createSchema('shop');
  m.createType('state', ['new', 'paid']);
  m.renameTypeValue('state', 'new', 'open');
  m.createType('place', { street: 'text', floor: 'int' });
  m.createDomain('amount', 'numeric(8, 2)', { check: 'VALUE >= 0' });
  m.createSequence('numbers', { start: 100 });
  m.createTable('customers', { id: 'id', home: 'place', facts: { type: 'jsonb', default: '{}' } }, { comment: 'who buys' });
  m.createTable(orders, {
    id: { type: 'uuid', primaryKey: true, default: m.func('uuid_generate_v4()') },
    number: { type: 'bigint', default: m.func("nextval('numbers')") },
    line: { type: 'int', sequenceGenerated: { precedence: 'ALWAYS' } },
    sum: 'amount',
  });
  m.renameColumn(orders, 'sum', 'total');
  m.addColumns(orders, {
    state: { type: 'state', notNull: true, default: 'open' },
    customer: { type: 'int', references: 'customers', onDelete: 'SET NULL' },
    twice: { type: 'numeric', expressionGenerated: 'total * 2' },
  });
  m.addConstraint(orders, 'one_number', { unique: 'number', deferrable: true });
  m.createIndex(orders, [{ name: 'customer', sort: 'DESC' }], { where: "state = 'open'", include: 'total' });
  m.createIndex('customers', 'facts', { method: 'gin' });
  m.createView('open_orders', { checkOption: 'LOCAL' }, "SELECT number, state, twice FROM shop.orders WHERE state = 'open'");
}
