# Active Record: a migration up and down, fixtures, queries; prints schema.rb.
require 'logger'
require 'active_record'

ActiveRecord::Base.establish_connection(ENV['DATABASE_URL'])
ActiveRecord::Migration.verbose = false
db = ActiveRecord::Base.connection

class Blog < ActiveRecord::Migration[6.1]
  def change
    enable_extension 'plpgsql' unless reverting?
    enable_extension 'pgcrypto'
    create_table :people, comment: 'who writes' do |t|
      t.string :name, null: false, default: '', index: { unique: true }
      t.jsonb :facts, default: { new: true }, index: { using: :gin }
      t.string :nicks, array: true, default: []
      t.decimal :balance, precision: 8, scale: 2, default: -1.5
      t.index 'lower(name)', name: 'by_name'
      t.inet :address
      t.interval :pause
      t.timestamps default: -> { 'CURRENT_TIMESTAMP' }
    end
    rename_table :people, :authors
    create_table :posts, id: :uuid do |t|
      t.references :author, foreign_key: { on_delete: :cascade }
      t.text :head, index: { order: :desc, where: 'head IS NOT NULL', opclass: :text_pattern_ops }
      t.integer :lock_version, default: 0
      t.check_constraint 'lock_version >= 0', name: 'counted'
    end
    rename_column :posts, :head, :title
    change_column_null :posts, :title, false, 'untitled'
  end
end

class Author < ActiveRecord::Base
  has_many :posts
end

class Post < ActiveRecord::Base
  belongs_to :author
end

def check(wanted, got)
  raise "#{got.inspect}, not #{wanted.inspect}" unless wanted == got
end

def migrate(db, direction)
  ActiveRecord::Migrator.new(direction, [Blog.new('Blog', 1)], db.schema_migration).migrate
end

migrate(db, :up)
# Children before their parents: Rails switches foreign keys off for fixtures.
db.insert_fixtures_set({ 'posts' => [{ 'author_id' => 7, 'title' => 'one' }], 'authors' => [{ 'id' => 7, 'name' => 'ann' }] },
                       %w[posts authors])
db.reset_pk_sequence!('authors')
bob = Author.create!(name: 'bob', pause: 2.hours, address: '127.0.0.1').reload
check [8, { 'new' => true }, [], -1.5, 2.hours], [bob.id, bob.facts, bob.nicks, bob.balance, bob.pause]
Author.upsert_all([{ name: 'ann', nicks: ['a'] }], unique_by: :name)
check ['one'], Author.eager_load(:posts).where('? = ANY (nicks)', 'a').first.posts.map(&:title)
check({ 'ann' => 1, 'bob' => 0 }, Author.left_joins(:posts).group(:name).count('posts.id'))
check bob, Author.create_or_find_by!(name: 'bob')
check 1, Post.first.then { |post| post.with_lock { post.update!(title: 'two') } && post.lock_version }
check ActiveRecord::InvalidForeignKey, (Post.create!(author_id: 99, title: '') rescue $!.class)
ActiveRecord::SchemaDumper.dump(db)
if ENV['IS_SERIALIZABLE'] == 'yes' # Concurrent requests, none of which may fail.
  ActiveRecord::Base.connection_pool.checkout_timeout = 60
  Array.new(8) do
    Thread.new do
      6.times do |turn|
        Author.transaction do
          author = Author.find_or_create_by!(name: "author #{turn % 2}")
          author.update!(balance: author.balance + 1)
          author.posts.create!(title: author.posts.count.to_s)
        end
        ActiveRecord::Base.connection_pool.release_connection
      end
    end
  end.each(&:join)
  check [22.5, 22.5], Author.where("name LIKE 'author%'").pluck(:balance)
end
db.truncate_tables('authors', 'posts')
db.reset!
migrate(db, :down)
check %w[ar_internal_metadata schema_migrations], db.tables.sort
