# A Debian virtual machine for running scenarios. In a clone of the repository, run:
#
#     vagrant up && vagrant ssh -c 'cd /vagrant && make scenarios'
#
# Vagrant's public registry closes on 31 December 2026. After that date, specify the URL of a Debian or Ubuntu box:
#
#     MCAST_BOX=debian MCAST_BOX_URL=https://example.com/debian.box vagrant up
#
# or use Lima (lima.yaml), which uses the official Debian images.

box = ENV.fetch("MCAST_BOX", "debian/bookworm64")
url = ENV["MCAST_BOX_URL"]
on_disk = Vagrant.user_data_path.join("boxes", box.gsub("/", "-VAGRANTSLASH-")).exist?

Vagrant.configure("2") do |config|
  config.vm.box = box
  config.vm.box_url = url if url
  config.vm.hostname = "multicast-harness"
  config.vm.synced_folder ".", "/vagrant", type: "rsync", rsync__exclude: [".venv/", ".harness/"]

  unless url || on_disk
    config.trigger.before :up do |trigger|
      trigger.warn = "#{box} comes from Vagrant's public registry, which closes on 31 December 2026. " \
                     "If the box is not found, run MCAST_BOX=NAME MCAST_BOX_URL=ADDRESS vagrant up, or use lima.yaml."
    end
  end

  %w[virtualbox libvirt].each do |provider|
    config.vm.provider provider do |machine|
      machine.memory = 2048
      machine.cpus = 2
    end
  end

  config.vm.provision "shell", inline: "/vagrant/.ci/provision vagrant /opt/multicast-harness"
end
