// For drizzle-kit.
export default { dialect: 'postgresql', schema: 'drizzle_schema.js', verbose: true, dbCredentials: { url: process.env.DATABASE_URL } };
