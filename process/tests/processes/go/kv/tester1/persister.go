package tester

type Persister struct{ state, snapshot []byte }

func MakePersister() *Persister                  { return new(Persister) }
func (p *Persister) Save(state, snapshot []byte) { *p = Persister{state, snapshot} }
func (p *Persister) ReadRaftState() []byte       { return p.state }
func (p *Persister) ReadSnapshot() []byte        { return p.snapshot }
