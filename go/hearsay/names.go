package hearsay

// NameOf returns the name of the member at an address such as "10.0.0.2" or "10.0.0.2:7946", or "" if no member ever had it. It also knows
// the addresses that members have left, so two entries of a member list may have the same name. For an address that was reused, it returns
// the latest member. It does not use DNS, and no fault affects it.
func NameOf(address string) string {
	name := make([]byte, 64)
	length := memberName(address, name)
	if length > len(name) {
		name = make([]byte, length)
		memberName(address, name)
	}
	return string(name[:length])
}
