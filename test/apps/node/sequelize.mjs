// Sequelize: sync() in its three ways, associations, JSONB, arrays, ranges, transactions, the query interface.
import assert from 'node:assert/strict';
import { DataTypes as T, Op, Sequelize } from 'sequelize';

const db = new Sequelize(process.env.DATABASE_URL, { logging: false });
const User = db.define('User', {
  name: { type: T.STRING(40), allowNull: false, unique: true },
  role: { type: T.ENUM('reader', 'writer'), defaultValue: 'reader' },
  key: { type: T.UUID, defaultValue: T.UUIDV4 },
  facts: { type: T.JSONB, defaultValue: {}, comment: 'anything' },
  nicks: T.ARRAY(T.TEXT), hours: T.RANGE(T.INTEGER), address: T.INET, photo: T.BLOB,
}, { paranoid: true });
const Post = db.define('Post', { title: T.TEXT, likes: { type: T.INTEGER, defaultValue: 0 } },
  { indexes: [{ fields: ['title'], where: { likes: { [Op.gt]: 0 } } }] });
const Tag = db.define('Tag', { label: T.STRING });
User.hasMany(Post, { onDelete: 'CASCADE' });
Post.belongsToMany(Tag, { through: 'PostTags' });
await db.sync();
await db.sync({ force: true });

const ann = await User.create({
  name: 'ann', facts: { home: { floor: 3 } }, nicks: ['a'], hours: [9, 17], address: '127.0.0.1',
  Posts: [{ title: 'one', Tags: [{ label: 'x' }] }, { title: 'two' }],
}, { include: { model: Post, include: Tag } });
await db.sync({ alter: true });
await User.upsert({ name: 'ann', role: 'writer' }, { fields: ['name', 'role'] });
await User.findCreateFind({ where: { name: 'bob' } });
for (const isNew of [true, false]) { // It creates, calls and drops a temporary PL/pgSQL function.
  const [user, created] = await User.findOrCreate({ where: { name: 'eve' }, defaults: { nicks: ['e'] } });
  assert.deepEqual([user.name, user.nicks, created], ['eve', ['e'], isNew]);
}
await assert.rejects(User.findOrCreate({ where: { address: '127.0.0.2' }, defaults: { name: 'eve' } }),
  { name: 'SequelizeUniqueConstraintError' });
for (const where of [{ role: 'writer' }, { 'facts.home.floor': { [Op.gt]: 2 } }, { facts: { [Op.contains]: { home: {} } } },
  { nicks: { [Op.overlap]: ['a'] } }, { hours: { [Op.contains]: 10 } }, { name: { [Op.iLike]: 'A%' } }]) {
  assert.deepEqual((await User.findAll({ where })).map(u => u.name), ['ann']);
}
const page = await User.findAndCountAll({ include: { model: Post, required: true, include: Tag }, limit: 1, distinct: true });
assert.deepEqual([page.count, page.rows[0].Posts.length], [1, 2]);
await assert.rejects(User.create({ name: 'ann' }), { name: 'SequelizeUniqueConstraintError', fields: { name: 'ann' } });
await assert.rejects(Post.create({ UserId: -1 }), { name: 'SequelizeForeignKeyConstraintError' });
await db.transaction(async transaction => {
  const post = await Post.findOne({ lock: true, skipLocked: true, transaction });
  await post.increment('likes', { by: 2, transaction });
});
assert.equal(await Post.sum('likes'), 2);
await ann.destroy({ force: true });
assert.equal(await Post.count(), 0);

const schema = db.getQueryInterface();
await schema.addColumn('Posts', 'state', T.ENUM('draft', 'out'));
await schema.renameColumn('Posts', 'title', 'heading');
for (const table of ['Users', 'Posts']) {
  console.log(Object.entries(await schema.describeTable(table)).sort(), await schema.getForeignKeyReferencesForTable(table, {}));
  console.log((await schema.showIndex(table)).map(i => i.definition));
}
await db.drop({});
await schema.dropAllEnums({});
await db.close();
